/** Opens an archive for a command. */
import { readFileSync } from 'node:fs';
import { Throttle } from '@quorate/base';
import { type OpenArchive, RecoveryError } from '@quorate/recovery';
import { SettingsError } from '@quorate/server';
import {
  ArchiveError,
  ArchiveReader,
  decryptWith,
  describeChoices,
  openObjectStore,
  planRestore,
  RESTORE_RETRY_MS,
  type Target,
} from '@quorate/server/internal';
import type { Invocation } from '../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { Progress } from '../cli/progress.ts';
import { logWarning } from '../etcdutl/log.ts';

const RETRY_WARNING_INTERVAL_MS = 10_000;

export function urlOf({ args }: Invocation): string {
  if (args.length !== 1) throw badArgs('expected one archive URL: file:///path or s3://bucket/prefix');
  return args[0] as string;
}

/** Runs `work`, and converts archive, recovery and settings errors to `ExitError`. */
export async function reportingErrors<Result>(work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof SettingsError) throw badArgs(error.message);
    throw error instanceof ArchiveError || error instanceof RecoveryError
      ? new ExitError(ExitCode.Error, error.message)
      : error;
  }
}

/**
 * @param flags the flags of a command that replays the archive, which include --identity and --span
 * @param target if omitted, the opened archive supports any target except a time
 */
export async function openArchive(url: string, flags?: Flags, target?: Target): Promise<OpenArchive> {
  const wanted = flags?.string('span') ?? '';
  const identities = (flags?.list('identity') ?? []).map(readIdentity);
  const decrypt = identities.length === 0 ? undefined : await decryptWith(identities.join('\n'));
  const store = flags === undefined ? openObjectStore(url) : retryingStore(url);
  const time = target?.kind === 'time' ? { wallMs: target.wallMs, nowMs: Date.now() } : undefined;
  const open = async (logs: 'newest' | 'all'): Promise<OpenArchive> => {
    const progress = new Progress('Listing the archive', (count) => `${count} names read`);
    const opening = ArchiveReader.open(store, decrypt, {
      logs,
      time,
      onProgress: (listed) => progress.update(listed),
    });
    return selectSpans(await opening.finally(() => progress.clear()), wanted, url);
  };
  if (target?.kind !== 'newest') return open('all');
  const archive = await open('newest');
  try {
    planRestore(archive.spans, target, Date.now());
    return archive;
  } catch (error) {
    // The plan failed. Its error lists what can be restored instead, so reopen the archive with the whole log listed. An
    // ambiguous choice of span (NOT_ARCHIVED) needs no such list.
    return error instanceof ArchiveError && error.code === 'NOT_ARCHIVED' ? archive : open('all');
  }
}

function selectSpans(reader: ArchiveReader, wanted: string, url: string): OpenArchive {
  if (reader.spans.length === 0) throw new ExitError(ExitCode.Error, `there is no archive at ${url}`);
  const spans = reader.spans.filter(({ id, number }) => ['', id, String(number)].includes(wanted));
  if (spans.length === 0)
    throw badArgs(`the archive has no span ${wanted}. It has:\n${describeChoices(reader.spans)}`);
  return { reader, spans };
}

/** An object store that retries failed requests, so that a long download does not start over. */
function retryingStore(url: string): ReturnType<typeof openObjectStore> {
  const warnings = new Throttle(RETRY_WARNING_INTERVAL_MS);
  const onRetry = (reason: string): void => {
    if (!warnings.allows(performance.now())) return;
    logWarning(`a request to the archive failed; retrying for up to ${RESTORE_RETRY_MS / 60_000} minutes`, {
      reason,
    });
  };
  return openObjectStore(url, undefined, { forMs: RESTORE_RETRY_MS, onRetry });
}

function readIdentity(path: string): string {
  if (path.startsWith('AGE-SECRET-KEY-')) throw badArgs('--identity takes the name of a file, not a key');
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new ExitError(ExitCode.Error, `cannot read --identity: ${(error as Error).message}`);
  }
}
