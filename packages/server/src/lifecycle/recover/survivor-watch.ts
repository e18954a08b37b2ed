// If a minority of a cluster is restored and empty members join it, it serves separately from the old cluster's survivors. Raft
// connects neither side to the other, so both look for the other side and report it. Only a person can choose between them. A
// recovered cluster likewise reports the former members that wait with newer writes, because it no longer lists them.
import { majorityOf } from '@quorate/admin/voters';
import { Throttle, type Timer } from '@quorate/base';
import { compareHistories, type History } from '@quorate/storage';
import { type Standing, type Survivors, UnusableData } from '../../contracts/healing.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { type DataPaths, hasSeparateWal } from '../../datadir/data-dir.ts';
import { type ClusterView, isGrownMinority, lists } from '../../datadir/evidence/authority.ts';
import { isRecoveredCopy } from '../../datadir/evidence/history-rules.ts';
import { lostHolderAdvice } from '../../datadir/evidence/lost-holder.ts';
import { shellWord } from '../../state/membership/replacement.ts';
import { bumpFlag } from '../../state/membership/wrong-history.ts';
import { judgeStart } from '../decision/judge-start.ts';
import { REMINDER_INTERVAL_MS, SIBLING_WATCH_INTERVAL_MS } from '../limits.ts';
import { abilityIn } from '../working-voters.ts';
import type { WatchParts } from './sibling-watch.ts';

interface Parts extends Omit<WatchParts, 'disk'> {
  /** Where members from before a recovery may run, beside the URLs of --initial-cluster. */
  formerUrls(): readonly string[];
  isConnected(id: bigint): boolean;
  readonly selfHeals: boolean;
}

const NONE: Survivors = { restored: [], recovered: [] };

type Watched = Pick<
  MemberApi,
  'memberId' | 'clusterId' | 'membership' | 'leaderId' | 'agreement' | 'witnessStatus'
> & {
  reportFailure(cause: unknown): void;
};

/** @param urls of a member of the restored cluster */
export function survivorAdvice(paths: DataPaths, { history }: ClusterView, urls: readonly string[]): string {
  return (
    `${urls} belongs to a restored minority that other members have joined. This member keeps its data, which may be the only copy of ` +
    `writes that are newer than the backup. ${survivorChoice(paths, history?.id, 'restored')}`
  );
}

/**
 * How a person keeps or gives up the writes that only this member has.
 * @param kind of the cluster that lacks them
 * @param successors the histories of that cluster's members, if it may have been recovered more than once
 */
export function survivorChoice(
  paths: DataPaths,
  historyId: string | undefined,
  kind: 'restored' | 'recovered',
  successors: readonly History[] = [],
): string {
  const missed = Math.max(1, ...successors.map(({ ancestors }) => ancestors.indexOf(historyId ?? '') + 1));
  const [member, aside] = [paths.memberDir, `${paths.memberDir}.set-aside-${historyId ?? 'unrecovered'}`].map(
    shellWord,
  );
  const wal = hasSeparateWal(paths) ? ` --wal-dir ${shellWord(paths.walDir)}` : '';
  const [cost, instead] =
    kind === 'restored'
      ? ['', 'go on from the backup']
      : [' with the writes that it has accepted since', 'give them up'];
  return (
    `To keep them, stop every member, move the data directories of the ${kind} cluster aside${cost}, ` +
    `run "etcdutl recover --data-dir ${shellWord(paths.dataDir)}${wal} ${bumpFlag(missed)}", and start this member first. ` +
    "Use a larger bump if that one would not exceed the other cluster's revision. " +
    `To ${instead} instead, stop this member, run "mv ${member} ${aside}", and start it with --self-heal`
  );
}

/** Whether enough voters of this member's history respond for an election to succeed. */
function mayElect(
  own: ClusterView,
  memberId: bigint,
  peers: readonly { url: string; other: Standing }[],
): boolean {
  return majorityOf(own.members).canServe(({ id, peerURLs }) => {
    if (id === memberId) return true;
    for (const { url, other } of peers) {
      if (other.kind !== 'member' || other.clusterId !== own.clusterId || !peerURLs.includes(url)) continue;
      if (['same', 'unknown'].includes(compareHistories(own.history, other.history)))
        return abilityIn(other) !== 'failed';
    }
    return false;
  });
}

/**
 * Whether a recovered member of this cluster responds at a URL that it never had, as a test copy may. A member with a new ID is no
 * copy: it has joined the recovered cluster, whose survivor may be gone by now.
 */
function isCopyAt(url: string, other: Standing, own: ClusterView, { membership }: Watched): boolean {
  if (other.kind !== 'member' || other.memberId === undefined) return false;
  if (!own.members.some(({ id }) => id === other.memberId) && !membership.isRemoved(other.memberId))
    return false;
  const urls = own.members.find(({ peerURLs }) => peerURLs.includes(url))?.peerURLs ?? [url];
  return isRecoveredCopy(own.history, other.history, urls);
}

/** @returns the function that ends it */
export function watchSurvivors(
  parts: Parts,
  member: Watched,
  report: (found: Survivors) => void,
): () => void {
  const { clock, logger, paths, peerURLs } = parts;
  let timer: Timer | undefined;
  let isOver = false;
  const warnings = new Throttle(REMINDER_INTERVAL_MS);
  const warn = (message: string): void => {
    if (warnings.allows(clock.nowMs())) logger.warn(message);
  };

  const look = async (): Promise<void> => {
    const history = member.agreement.history();
    const own = { clusterId: member.clusterId, history, members: member.membership.members() };
    if (history?.id === undefined) return;
    const candidates = [
      ...(history.kind === 'restored' || history.kind === 'recovered' ? parts.listed : []),
      ...(history.kind === 'recovered' ? parts.formerUrls() : []),
    ];
    const unlisted = [...new Set(candidates)].filter((url) => !lists(own, [url]));
    const lineage = [history.id, ...history.ancestors];
    const asksAll = member.leaderId() === 0n;
    // A survivor's disk may also return to a host that has joined the recovered cluster meanwhile, and so is listed.
    const absent = own.members
      .filter(({ id }) => asksAll || (history.kind === 'recovered' && !parts.isConnected(id)))
      .flatMap((one) => one.peerURLs);
    const urls = [...unlisted, ...absent].filter((url) => !peerURLs.includes(url));
    const peers = await Promise.all(urls.map(async (url) => ({ url, other: await parts.ask([url]) })));
    if (isOver) return;
    // Check with the configured peers whether this member is superseded. The members that it knows may all have been replaced, as
    // after two recoveries, and then none of them would tell it. A test copy must not stop it during an election or an outage.
    if (parts.selfHeals && asksAll && member.leaderId() === 0n && !mayElect(own, member.memberId, peers)) {
      const configured = peers.flatMap(({ url, other }) =>
        parts.listed.includes(url) && !isCopyAt(url, other, own, member) ? [other] : [],
      );
      const verdict = judgeStart({ ...own, memberId: member.memberId }, configured);
      if (verdict instanceof UnusableData && verdict.trouble === 'superseded')
        return member.reportFailure(verdict);
    }
    const found = { restored: [] as string[], recovered: [] as string[] };
    const holder = own.members.find(({ id }) => id === member.witnessStatus()?.holder?.id);
    for (const { url, other } of peers) {
      if (other.kind === 'waiting' && holder?.peerURLs.includes(url))
        warn(`the process at ${url} has no usable data. ${lostHolderAdvice(holder, 'this member')}`);
      if (other.kind === 'waiting' && lineage.includes(other.keepsWritesBeyond ?? ''))
        found.recovered.push(url);
      if (other.kind !== 'member') continue;
      if (isGrownMinority(other, own)) warn(survivorAdvice(paths, own, [url]));
      const isOlder =
        history.kind === 'restored' && compareHistories(history, other.history) === 'predecessor';
      if (isOlder && unlisted.includes(url) && lists(other, peerURLs)) found.restored.push(url);
    }
    report(found);
    for (const [kind, survivors] of Object.entries(found)) {
      if (survivors.length > 0)
        warn(
          `this cluster was ${kind} without ${survivors}, which may have newer writes; its log says how to choose`,
        );
    }
  };

  const lookLater = (): void => {
    if (!isOver) timer = clock.setTimer(SIBLING_WATCH_INTERVAL_MS, () => void look().then(lookLater));
  };
  lookLater();
  return () => {
    isOver = true;
    timer?.cancel();
    report(NONE);
  };
}
