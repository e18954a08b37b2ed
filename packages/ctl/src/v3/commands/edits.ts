/** export, apply and undo. */

import { readFileSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';
import {
  type Bytes,
  describePastChange,
  describeRevisions,
  escapeBytes,
  type KeyFile,
  type KeyHistory,
  type PastChange,
  planApply,
  planUndo,
  plural,
  readKeyFile,
  readPrefix,
  recentChanges,
  type UndoPlan,
  writeKeyFile,
} from '@quorate/admin';
import { hasReason } from '@quorate/client';
import { parseTime } from '../../archive/parse-time.ts';
import { argumentBytes } from '../../cli/argument-bytes.ts';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../../cli/exit.ts';
import type { Flags } from '../../cli/flag-set.ts';
import { stderr, stdout } from '../../cli/output.ts';
import { readAllStdin } from '../../cli/stdin.ts';
import { GrpcKeySpace, toBytes } from '../../edits/grpc-key-space.ts';
import { LISTED_PAST_CHANGES } from '../../edits/limits.ts';
import { reviewAndCommit } from '../../edits/review.ts';
import { CommandContext } from '../context.ts';

async function openKeySpace(context: CommandContext): Promise<GrpcKeySpace> {
  return new GrpcKeySpace(await context.client(), context.limited);
}

function prefixOf({ args }: CommandContext, command: string): Bytes {
  if (args.length !== 1) throw badArgs(`${command} needs one key prefix; "" stands for all keys`);
  return toBytes(argumentBytes(args[0] as string));
}

export async function exportKeys(invocation: Invocation): Promise<void> {
  const { flags } = invocation;
  const context = new CommandContext(invocation, ['yaml']);
  const prefix = prefixOf(context, 'export');
  const format = flags.string('write-out') === 'simple' ? 'yaml' : flags.string('write-out');
  if (format !== 'yaml' && format !== 'json') throw badArgs('export writes yaml or json');
  if (flags.int('rev') < 0) throw badArgs('--rev must not be negative');
  const state = await context.call(readPrefix(await openKeySpace(context), prefix, flags.int('rev')));
  const keys = [...state.keys.values()].filter(({ isLeased }) => !isLeased);
  for (const piece of writeKeyFile(prefix, keys, format)) stdout.write(piece);
  const leased = state.keys.size - keys.length;
  const omitted = leased > 0 ? `; left out ${plural(leased, 'leased key')}` : '';
  stderr.write(`Exported ${plural(keys.length, 'key')} at revision ${state.revision}${omitted}.\n`);
}

/** The part of V8's heap limit that holds only short-lived objects. */
const YOUNG_HEAP_BYTES = 48 * 1024 * 1024;

function loadKeyFile(path: string): KeyFile | undefined {
  try {
    return readKeyFile(path === '-' ? readAllStdin() : readFileSync(path), {
      name: path,
      heapBytes: getHeapStatistics().heap_size_limit - YOUNG_HEAP_BYTES,
    });
  } catch (error) {
    throw new ExitError(ExitCode.InvalidInput, `${path}: ${(error as Error).message}`);
  }
}

export async function applyFile(invocation: Invocation): Promise<void> {
  const context = new CommandContext(invocation);
  const [path, ...rest] = context.args;
  if (path === undefined || rest.length > 0) throw badArgs('apply needs one file; - is standard input');
  const file = loadKeyFile(path);
  const prune = context.flags.bool('prune');
  if (file === undefined || (prune && file.values.size === 0)) {
    const advice = prune ? "; to delete a whole prefix, use 'etcdctl del --prefix'" : '';
    throw new ExitError(ExitCode.InvalidInput, `${path}: the file is empty, so nothing was changed${advice}`);
  }
  const space = await openKeySpace(context);
  const current = await context.call(readPrefix(space, file.prefix));
  await reviewAndCommit(space, planApply(file, current, { prune }), context.flags);
}

function printPastChanges(changes: readonly PastChange[]): void {
  for (const change of changes) {
    const { firstRevision, lastRevision } = change;
    const revisions = describeRevisions(firstRevision, lastRevision);
    stdout.write(`  --rev ${firstRevision - 1}  undoes ${revisions}, which ${describePastChange(change)}\n`);
  }
}

function printUntouched({ kept, leased, until, changes }: UndoPlan): void {
  if (leased > 0) stdout.write(`Leaving ${plural(leased, 'leased key')} alone.\n`);
  if (kept.length === 0) return;
  stdout.write(`Keeping ${plural(kept.length, 'key')} that changed after revision ${until}:\n`);
  for (const { key, before } of kept) {
    const change = before === undefined ? 'deleted' : `written at revision ${before.modRevision}`;
    stdout.write(`! ${escapeBytes(key)} (${change})\n`);
  }
  stdout.write('Pass --until if the mistake lasted longer, or --overwrite to revert these keys too.\n');
  const later = changes.largest(LISTED_PAST_CHANGES).filter((change) => change.firstRevision > until);
  const large = later.filter(({ deleted, overwritten }) => deleted + overwritten > 1);
  if (large.length > 0) stdout.write('If the mistake came later:\n');
  printPastChanges(large);
}

export async function undo(invocation: Invocation): Promise<void> {
  const context = new CommandContext(invocation);
  const { flags } = context;
  const prefix = prefixOf(context, 'undo');
  if (flags.changed('rev') && flags.changed('time')) throw badArgs('pass --rev or --time, not both');
  const wallMs = flags.changed('time') ? parseTime(flags.string('time'), Date.now()) : undefined;
  const hasArchive = flags.string('archive-url') !== '';
  if (wallMs !== undefined && !hasArchive)
    throw badArgs('--time requires --archive-url: a cluster does not record times');
  const space = await openKeySpace(context);
  const planFrom = async (past: KeyHistory, revision?: number): Promise<UndoPlan | undefined> => {
    if (revision !== undefined) return planAndDescribe(space, past, prefix, revision, flags);
    await listPastChanges(past, prefix, flags);
    return undefined;
  };
  const given = flags.changed('rev') ? flags.int('rev') : undefined;
  const planFromArchive = async (): Promise<UndoPlan | undefined> => {
    const { withArchiveHistory } = await import('../../archive/with-history.ts');
    return withArchiveHistory(flags, space, await space.clusterId(), async (past) => {
      if (wallMs === undefined) return planFrom(past, given);
      const { revision } = await past.markAt(wallMs);
      stdout.write(`At ${new Date(wallMs).toISOString()} the revision was ${revision}.\n`);
      return planFrom(past, revision);
    });
  };
  const plan = await context.call(hasArchive ? planFromArchive() : planFrom(space, given));
  if (plan !== undefined) await reviewAndCommit(space, plan.edits, flags);
}

async function listPastChanges(past: KeyHistory, prefix: Bytes, flags: Flags): Promise<void> {
  const { changes, first, last } = await recentChanges(past, prefix);
  const largest = changes.largest(LISTED_PAST_CHANGES);
  const history = first > last ? 'the history, which is compacted' : describeRevisions(first, last);
  stdout.write(`${largest.length > 0 ? 'The largest' : 'No'} deletes and overwrites in ${history}.\n`);
  printPastChanges(largest);
  if (flags.bool('yes')) throw badArgs('nothing was changed; pass --rev to choose what to undo');
}

async function planAndDescribe(
  live: KeyHistory,
  past: KeyHistory,
  prefix: Bytes,
  revision: number,
  flags: Flags,
): Promise<UndoPlan> {
  const until = flags.changed('until') ? flags.int('until') : undefined;
  if (revision < 1) throw badArgs('--rev must be at least 1');
  if (until !== undefined && until <= revision) throw badArgs('--until must be greater than --rev');
  const request = { prefix, revision, until, overwrite: flags.bool('overwrite') };
  const plan = await planUndo(live, past, request).catch((error: unknown) => {
    if (!hasReason(error, 'compacted')) throw error;
    throw new ExitError(
      ExitCode.Error,
      `revision ${revision} has been compacted, so the cluster no longer has it; if it has an archive, pass --archive-url`,
    );
  });
  if (plan.until > revision && !request.overwrite) {
    stdout.write(`Undoing ${describeRevisions(revision + 1, plan.until)}.\n`);
  }
  printUntouched(plan);
  return plan;
}
