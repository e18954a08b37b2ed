/** undo: lists the changes under a prefix, or reverts one. It refuses to guess which change was the mistake. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import {
  type Bytes,
  describePastChange,
  describeRevisions,
  escapeBytes,
  type KeyHistory,
  largestChanges,
  type PastChange,
  PastChanges,
  planUndo,
  plural,
  prefixRange,
  recentChanges,
  type UndoPlan,
} from '@quorate/admin';
import { hasReason } from '@quorate/client';
import { oldGenerationLimitBytes } from '@quorate/host';
import type { ArchiveHistory, Searched } from '@quorate/recovery';
import { parseTime } from '../../archive/parse-time.ts';
import { etcdctlAdvice } from '../../cli/advice.ts';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../../cli/exit.ts';
import type { Flags } from '../../cli/flag-set.ts';
import { stdout } from '../../cli/output.ts';
import {
  ARCHIVE_POLL_MS,
  ARCHIVE_WAIT_MS,
  COMPARED_KEYS,
  LISTED_PAST_CHANGES,
  MAX_DELETE_PAUSE_MS,
} from '../../edits/limits.ts';
import { openKeySpace, prefixOf } from '../../edits/open-key-space.ts';
import { reviewAndCommit } from '../../edits/review.ts';
import { CommandContext } from '../context.ts';

/** The state that the steps of one undo share. */
interface Undo {
  readonly context: CommandContext;
  readonly flags: Flags;
  readonly live: KeyHistory;
  readonly prefix: Bytes;
  matches(key: Bytes): boolean;
}

export async function undo(invocation: Invocation): Promise<void> {
  const context = new CommandContext(invocation);
  const { flags } = context;
  const prefix = prefixOf(context, 'undo');
  const matches = matcherOf(flags);
  if (flags.changed('rev') && flags.changed('time')) throw badArgs('pass --rev or --time, not both');
  const wallMs = flags.changed('time') ? parseTime(flags.string('time'), Date.now()) : undefined;
  const hasArchive = flags.string('archive-url') !== '';
  if (wallMs !== undefined && !hasArchive)
    throw badArgs('--time requires --archive-url: a cluster does not record times');
  const live = await openKeySpace(context);
  const job: Undo = { context, flags, live, prefix, matches };
  const run = async (archive?: ArchiveHistory): Promise<UndoPlan | undefined> => {
    if (flags.changed('rev'))
      return describePlan(job, await plan(job, archive ?? live, flags.int('rev')), flags.int('rev'));
    await (archive === undefined ? listRecentChanges(job) : listArchivedChanges(job, archive));
    if (flags.bool('yes')) throw badArgs('nothing was changed; pass --rev to choose what to undo');
    return undefined;
  };
  const runWithArchive = async (): Promise<UndoPlan | undefined> => {
    const { withArchiveHistory } = await import('../../archive/with-history.ts');
    const clusterId = await live.clusterId();
    if (wallMs === undefined) return withArchiveHistory(flags, live, clusterId, run);
    for (const deadlineMs = performance.now() + ARCHIVE_WAIT_MS; ; await sleep(ARCHIVE_POLL_MS)) {
      const mayWait = performance.now() < deadlineMs;
      const found = await withArchiveHistory(
        flags,
        live,
        clusterId,
        (archive) => planForTime(job, archive, { wallMs, mayWait }),
        wallMs,
      );
      if (found !== undefined) return found;
    }
  };
  const chosen = await context.call(hasArchive ? runWithArchive() : run());
  if (chosen !== undefined) await reviewAndCommit(live, chosen.edits, flags);
}

function matcherOf(flags: Flags): Undo['matches'] {
  if (!flags.changed('match')) return () => true;
  // An unset shell variable must not widen the undo to the whole prefix.
  if (flags.string('match') === '') throw badArgs('--match must not be empty');
  try {
    const pattern = new RegExp(flags.string('match'), 's');
    return (key) => pattern.test(Buffer.from(key, 'latin1').toString());
  } catch (error) {
    throw badArgs(`--match: ${(error as Error).message}`);
  }
}

function describeChange(change: PastChange): string {
  return `${describeRevisions(change.firstRevision, change.lastRevision)}, which ${describePastChange(change)}`;
}

type ListedChange = PastChange & { readonly spanId?: string | undefined };

function printChanges(changes: readonly ListedChange[]): void {
  for (const change of changes) {
    const span = change.spanId === undefined ? '' : ` --span ${change.spanId}`;
    stdout.write(`  --rev ${change.firstRevision - 1}${span}  undoes ${describeChange(change)}\n`);
  }
}

const lastDeleteOf = (changes: PastChanges): PastChange | undefined =>
  changes.all().findLast(({ deleted }) => deleted > 0);

/** A small delete is the likeliest mistake if it has only just happened. */
function printLatestDelete(latest: ListedChange | undefined, listed: readonly ListedChange[]): void {
  if (latest === undefined || listed.some(({ lastRevision }) => lastRevision === latest.lastRevision)) return;
  stdout.write('The latest delete:\n');
  printChanges([latest]);
}

function printHeading(changes: readonly PastChange[], ranges: readonly Omit<Searched, 'span'>[]): void {
  const read = ranges
    .filter(({ first, last }) => first <= last)
    .map(({ first, last }) => describeRevisions(first, last));
  const history = read.join(' and ') || 'the history, which is empty or compacted';
  stdout.write(`${changes.length > 0 ? 'The largest' : 'No'} deletes and overwrites in ${history}.\n`);
}

async function listRecentChanges({ live, prefix, matches }: Undo): Promise<void> {
  const { changes, first, last } = await recentChanges(live, prefix, matches);
  const largest = changes.largest(LISTED_PAST_CHANGES);
  printHeading(largest, [{ first, last }]);
  printChanges(largest);
  printLatestDelete(lastDeleteOf(changes), largest);
  // The first write has revision 2.
  if (first > 2)
    stdout.write('Earlier revisions were not searched. If the cluster has an archive, pass --archive-url.\n');
}

async function listArchivedChanges({ prefix, matches }: Undo, archive: ArchiveHistory): Promise<void> {
  const found = new Map<Searched, PastChange[]>();
  const withSpan = (change: PastChange, { span }: Searched): ListedChange => ({
    ...change,
    spanId: span && archive.spanFor(change.firstRevision - 1, span),
  });
  // Keep only the largest changes of each contiguous stretch, so that memory does not grow with the archive's gaps.
  let endStretch = (): void => {};
  let latest: ListedChange | undefined;
  const skipped: string[] = [];
  await archive.search(prefixRange(prefix), {
    begin(searched) {
      endStretch();
      const changes = new PastChanges();
      endStretch = () => {
        found.set(searched, changes.largest(LISTED_PAST_CHANGES));
        const last = lastDeleteOf(changes);
        if (last && last.lastRevision > (latest?.lastRevision ?? 0)) latest = withSpan(last, searched);
      };
      return (event) => void (matches(event.key) && changes.add(event));
    },
    skip: (reason) => void skipped.push(reason),
  });
  endStretch();
  const candidates = [...found].flatMap(([searched, changes]) =>
    changes.map((change) => withSpan(change, searched)),
  );
  const largest = largestChanges(candidates, LISTED_PAST_CHANGES);
  printHeading(largest, [...found.keys()]);
  printChanges(largest);
  printLatestDelete(latest, largest);
  if (skipped.length > 0)
    throw new ExitError(ExitCode.Error, `a part of the archive was not searched: ${skipped.join('\n')}`);
}

/**
 * Fails if the archive's keys differ from the cluster's, because a diverged member keeps archiving. The comparison is possible
 * only while the cluster still has the revision.
 */
async function refuseIfDifferent(
  { live, prefix }: Undo,
  archive: KeyHistory,
  revision: number,
): Promise<void> {
  const firstKeys = async (history: KeyHistory): Promise<unknown[]> => {
    const { keys } = await history.page(prefixRange(prefix), revision, COMPARED_KEYS);
    return keys.map(({ key, value, modRevision }) => [key, value, modRevision]);
  };
  // Ignore errors here, because planning reports an unavailable revision.
  const own = await firstKeys(live).catch(() => undefined);
  if (own === undefined || isDeepStrictEqual(own, await firstKeys(archive))) return;
  throw new ExitError(
    ExitCode.Error,
    `at revision ${revision}, the archive has other keys than the cluster. It holds another history, or comes from a member whose data differs. To use the cluster's own history, omit --archive-url`,
  );
}

async function plan(job: Undo, past: KeyHistory, revision: number): Promise<UndoPlan> {
  const { live, prefix, matches, flags } = job;
  const until = flags.changed('until') ? flags.int('until') : undefined;
  if (revision < 1) throw badArgs('--rev must be at least 1');
  if (until !== undefined && until <= revision)
    throw badArgs(`--until must be greater than --rev, which is ${revision}`);
  if (past !== live && !flags.changed('span')) await refuseIfDifferent(job, past, revision);
  const maxPauseMs = flags.changed('time') ? MAX_DELETE_PAUSE_MS : undefined;
  const request = {
    prefix,
    revision,
    until,
    matches,
    maxPauseMs,
    overwrite: flags.bool('overwrite'),
    heapBytes: oldGenerationLimitBytes(),
  };
  return planUndo(live, past, request).catch((error: unknown) => {
    if (!hasReason(error, 'compacted')) throw error;
    throw new ExitError(
      ExitCode.Error,
      `revision ${revision} has been compacted, so the cluster no longer has it; if it has an archive, pass --archive-url`,
    );
  });
}

/** Checks the events, because comparing states would miss a key that was created and deleted, or changed and changed back. */
async function mayHaveChanged({ live, prefix, matches }: Undo, since: number): Promise<boolean> {
  const range = prefixRange(prefix);
  const { currentRevision } = await live.page(range, 0, 1);
  let hasChanged = false;
  const first = await live.events(range, since + 1, currentRevision, ({ key, isLeased }) => {
    hasChanged ||= matches(key) && !isLeased;
  });
  return hasChanged || first > since + 1;
}

/**
 * Plans an undo for --time. The time tells when the keys were correct, but not which later change was the mistake.
 * @returns undefined if the archive has yet to receive changes that may lie before that time
 */
async function planForTime(
  job: Undo,
  archive: ArchiveHistory,
  { wallMs, mayWait }: { readonly wallMs: number; readonly mayWait: boolean },
): Promise<UndoPlan | undefined> {
  const time = new Date(wallMs).toISOString();
  const { revision, endsEarly, undatedUntil, wallMs: endMs } = await archive.markAt(wallMs);
  const lags = endsEarly && (await mayHaveChanged(job, revision));
  if (lags && mayWait) return undefined;
  stdout.write(
    endsEarly
      ? `The archive has not reached ${time}. It ends with revision ${revision} at ${new Date(endMs).toISOString()}.\n`
      : undatedUntil > revision
        ? `At ${time} the revision was between ${revision} and ${undatedUntil}. Those writes were archived after a restart, without their times.\n`
        : `At ${time} the revision was ${revision}.\n`,
  );
  const spanId = archive.spanFor(revision);
  const result = await plan(job, archive, revision);
  const differing = result.edits.length + result.kept.length;
  const { changes } = result;
  const all = changes.all();
  const isUndated =
    lags || (endsEarly && differing > 0) || all.some((one) => one.firstRevision <= undatedUntil);
  // Proceed only if no keys are kept or --until is given. A kept key was changed again later, and that may be the real mistake.
  if (!isUndated && (result.kept.length === 0 || job.flags.changed('until')))
    return describePlan(job, result, revision);

  const listed = largestChanges(all, LISTED_PAST_CHANGES).reverse();
  const selection = listed.length < changes.count ? ` These are the largest ${listed.length}.` : '';
  if (listed.length > 0) stdout.write(`${plural(changes.count, 'change')} followed.${selection}\n`);
  for (const change of listed) {
    const before = change.firstRevision - 1;
    stdout.write(`To undo only ${describeChange(change)}:\n`);
    // Add --until if this change and the next consist only of deletes. Unlike --time, --rev does not split deletes at a pause, so
    // it would treat both as one change.
    const isRun = [change, all[all.indexOf(change) + 1]].every(
      (one) => one && one.created + one.overwritten === 0,
    );
    const until = isRun ? ['--until', String(change.lastRevision)] : [];
    printCommand(job, before, spanId && archive.spanFor(before), until);
  }
  if (differing > 0) {
    stdout.write(
      `To take ${plural(differing, 'key')} back to revision ${revision}, and lose the good writes since then too:\n`,
    );
    printCommand(job, revision, spanId, ['--overwrite']);
  }
  const doubt = isUndated ? 'which changes came after that time' : 'which change was the mistake';
  throw new ExitError(ExitCode.Error, `nothing was changed, because undo cannot tell ${doubt}`);
}

/** Prints a suggested undo command. It never includes --yes, so it will show its changes and ask for confirmation. */
function printCommand(
  { context, flags }: Undo,
  revision: number,
  spanId: string | undefined,
  more: readonly string[],
): void {
  const same = ['archive-url', 'match', 'batches', 'max-txn-ops']
    .filter((name) => flags.changed(name))
    .flatMap((name) =>
      name === 'batches' ? [`--${name}=${flags.text(name)}`] : [`--${name}`, flags.text(name)],
    );
  const identities = (flags.changed('identity') ? flags.list('identity') : []).flatMap((path) => [
    '--identity',
    path,
  ]);
  const span = spanId === undefined ? [] : ['--span', spanId];
  const prefix = context.args[0] as string;
  const words = [
    'undo',
    ...same,
    ...identities,
    ...span,
    '--rev',
    String(revision),
    ...more,
    ...(prefix.startsWith('-') ? ['--'] : []),
    prefix,
  ];
  stdout.write(`  $ ${etcdctlAdvice(context, words)}\n`);
}

function describePlan({ flags }: Undo, result: UndoPlan, revision: number): UndoPlan {
  const { kept, leased, until, changes } = result;
  const first = Math.min(changes.all()[0]?.firstRevision ?? revision + 1, until);
  if (until > revision && !flags.bool('overwrite'))
    stdout.write(`Undoing ${describeRevisions(first, until)}.\n`);
  if (leased > 0) stdout.write(`Leaving ${plural(leased, 'leased key')} alone.\n`);
  if (kept.length === 0) return result;
  stdout.write(`Keeping ${plural(kept.length, 'key')} that changed after revision ${until}:\n`);
  for (const { key, before } of kept) {
    const change = before === undefined ? 'deleted' : `written at revision ${before.modRevision}`;
    stdout.write(`! ${escapeBytes(key)} (${change})\n`);
  }
  stdout.write('Pass --until if the mistake lasted longer, or --overwrite to revert these keys too.\n');
  const later = changes.largest(LISTED_PAST_CHANGES).filter((change) => change.firstRevision > until);
  const large = later.filter(({ deleted, overwritten }) => deleted + overwritten > 1);
  if (large.length > 0) stdout.write('If the mistake came later:\n');
  printChanges(large);
  return result;
}
