// The witness's state in words, for the log, `/readyz` and `doctor`.

import { hex64 } from '@quorate/base';
import type {
  Floor,
  WitnessProblem,
  WitnessReport,
  WitnessState,
  WitnessStatus,
} from '../../contracts/witness.ts';
import { bumpFlag } from '../../state/membership/wrong-history.ts';
import { WITNESS_AFTER } from '../limits.ts';
import type { MemberContext } from '../member-parts.ts';
import { electionTicks } from '../timeouts.ts';
import type { PairView } from './pair-view.ts';

interface Details {
  readonly peer: bigint;
  readonly recordName: string;
  readonly absentName: string;
  /** According to the record as last seen, even if that is not current. */
  readonly holder: bigint | undefined;
  readonly floor: Floor | undefined;
  readonly isUrlVerified: boolean;
  /** Why the last call to the store failed. */
  readonly error: string | undefined;
  readonly hasRead: boolean;
  readonly peerReport: WitnessReport | undefined;
}

function whyUnregistered({ peer, hasRead, peerReport }: Details): string {
  if (!hasRead) return "this member has not read the witness's record yet";
  const none = 'the pair has no current record';
  if (peerReport === undefined)
    return `${none}, and cannot register until member ${hex64(peer)} runs with the same --witness-url, on a release that has that flag`;
  const { problem = 'unregistered' } = peerReport;
  return problem === 'unregistered'
    ? `${none} yet`
    : `${none}, and member ${hex64(peer)} reports a problem (${problem}); see its log`;
}

const PROBLEMS: Readonly<Record<WitnessProblem, (details: Details) => string>> = {
  retired: ({ peer, holder, recordName }) => {
    const owner = holder === peer ? `member ${hex64(peer)}` : 'this member';
    return (
      `a recovery or a restore has replaced this pair, and ${owner} may have the only copy of newer writes. ` +
      `To keep them, stop both clusters, move the new one's data directories aside with the writes that it has accepted, and run "etcdutl recover ${bumpFlag()}" on the data of ${owner}. ` +
      'To rejoin without them, stop this member, move its data directory aside, and start it with --join and a client URL of the new cluster. ' +
      `If the new cluster is only a test copy, stop it or give it a --witness-url of its own, and delete ${recordName} while both old members run`
    );
  },
  'writes-missing': ({ floor }) =>
    `the witness's record shows that the pair had reached revision ${floor?.revision} (index ${floor?.index}), but neither member has those writes, so a disk went back in time. Start a member on the newer disk. If that is gone, stop both, and run "etcdutl recover" with a --data-dir for each, which gives the writes up. If this pair is a test copy, give it a --witness-url of its own`,
  outdated: () =>
    "the witness has returned an earlier version of its record, so it has lost a write or was reverted. The pair registers again once both members run; check that the witness's server syncs its writes",
  unreachable: ({ error }) => `the witness cannot be used: ${error}`,
  'ignores-conditions': ({ absentName }) =>
    `the witness accepts a write whose condition does not hold; use a server that supports conditional writes, and then delete ${absentName} if it exists`,
  damaged: ({ recordName }) =>
    `the witness's record ${recordName} is damaged or has a newer format; delete it while both members run`,
  foreign: ({ recordName }) =>
    `the witness's record ${recordName} does not belong to this cluster's log; if no other cluster uses it, delete it while both members run`,
  'not-shared': () =>
    'the two members do not see the same objects; give both the same bucket and prefix, or a directory on a shared file system',
  copy: ({ recordName }) =>
    `this data directory is a copy, and its original may use the witness's record. That ends once it runs with a peer that is not a copy. If both are, give them a --witness-url of their own, or delete ${recordName} if the originals are gone`,
  'peer-without-witness': ({ peer }) =>
    `member ${hex64(peer)} runs without --witness-url, or on a release that lacks that flag`,
  unregistered: whyUnregistered,
  unverified: ({ isUrlVerified }) =>
    isUrlVerified
      ? "this member has yet to show that it can write the witness's record"
      : 'this member has not yet confirmed that its peer uses the same witness; it does once both members run',
  behind: () =>
    'this member may lack acknowledged writes, because its disk went back in time or its WAL was truncated',
  'two-histories': ({ peer }) =>
    `member ${hex64(peer)} has data of another cluster. Stop the member whose data you do not want, and move that data aside. If the other one then does not serve, stop it too, and run "etcdutl recover" on it`,
  sick: () => 'this member is sick',
};

export function statusOf(
  view: PairView,
  { isAlone, isHolder, isPeerHolder }: Readonly<Record<'isAlone' | 'isHolder' | 'isPeerHolder', boolean>>,
): WitnessStatus {
  const { peer, problem, peerReport, current, client, watch } = view;
  const peerProblem = peerReport?.problem;
  const isProtected = peerReport !== undefined && !watch.isAway && (problem ?? peerProblem) === undefined;
  let state: WitnessState = isProtected ? 'protected' : 'unprotected';
  if (peer === undefined) state = 'not-a-pair';
  else if (isPeerHolder) state = 'peer-is-holder';
  else if (isHolder) state = 'holder';
  const status = { state, isAlone, holder: current?.holder, floor: current?.floor, problem, peerProblem };
  const { recordName, absentName, error = client.writeError, seen } = client;
  const details = {
    peer: peer ?? 0n,
    recordName,
    absentName,
    error,
    hasRead: seen !== undefined,
    peerReport,
    holder: seen?.record?.holder?.id,
    floor: seen?.record?.floor,
    isUrlVerified: view.facts.isUrlVerified,
  };
  const reason = problem && PROBLEMS[problem](details).replace(/\s+/g, ' ');
  return { ...status, reason, text: explain({ ...status, reason }, details) };
}

/** Logs each status that lasts. Brief ones are normal while members start and stop. */
export class StatusLog {
  readonly #context: Pick<MemberContext, 'logger' | 'settings'>;
  #logged = '';
  #last = { key: '', ticks: 0 };

  constructor(context: Pick<MemberContext, 'logger' | 'settings'>) {
    this.#context = context;
  }

  note({ state, isAlone, problem, peerProblem, text }: WitnessStatus): void {
    const { logger, settings } = this.#context;
    const key = `${state} ${isAlone} ${problem ?? peerProblem}`;
    this.#last = { key, ticks: key === this.#last.key ? this.#last.ticks + 1 : 0 };
    if (key === this.#logged || this.#last.ticks < WITNESS_AFTER.logging * electionTicks(settings)) return;
    this.#logged = key;
    logger[state === 'protected' || state === 'not-a-pair' ? 'info' : 'warn'](`witness: ${text}`, {
      state,
      problem,
    });
  }
}

function explain(status: Omit<WitnessStatus, 'text'>, details: Details): string {
  const { state, peerProblem, holder, isAlone, reason } = status;
  const peer = `member ${hex64(details.peer)}`;
  const since = holder === undefined ? '' : ` since ${new Date(holder.sinceMs).toISOString()}`;
  const also = reason === undefined ? '' : `. Also, ${reason}`;
  // The advice for the states would be wrong.
  if (status.problem === 'retired' || status.problem === 'writes-missing') return reason ?? '';
  switch (state) {
    case 'not-a-pair':
      return 'the witness is not used, because this member is not one of exactly two voters';
    case 'protected':
      return 'either member would go on if the other failed';
    case 'unprotected':
      if (reason !== undefined) return `the pair would not survive a failure: ${reason}`;
      return peerProblem === undefined
        ? `${peer} does not respond`
        : `the pair would not survive a failure: ${peer} could not go on alone (${peerProblem}); see its log`;
    case 'holder':
      return isAlone
        ? `this member has served alone${since}, so new writes are on its disk only until ${peer} has caught up${also}`
        : `the witness's record names this member, which has yet to take it again or give it back${also}`;
    case 'peer-is-holder':
      return `${peer} has held the witness's record${since}, and may have newer writes. This member cannot serve without it until it has caught up${also}`;
  }
}
