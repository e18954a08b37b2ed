// The background work beside a running member: backups, compaction, defragmentation, corruption checks, the quarantine, and the
// search for former members that still run on the data from before a recovery or a restore.

import { dataPaths } from '../../datadir/data-dir.ts';
import { warnAboutMemoryLimits } from '../../logging/memory-warnings.ts';
import { AutoDefrag } from '../../maintenance/compactor/auto-defrag.ts';
import type { Asking } from '../../maintenance/corruption/ask-all.ts';
import { startChecks } from '../../maintenance/corruption/checks.ts';
import { GoComparison } from '../../maintenance/corruption/go-comparison.ts';
import { GoDisputes } from '../../maintenance/corruption/go-disputes.ts';
import type { Member } from '../../member/member.ts';
import { requestTimeoutMs } from '../../member/timeouts.ts';
import { ownFormerPeers } from '../decision/first-start.ts';
import { retireFormerRecord } from '../recover/retire-record.ts';
import { watchSiblings } from '../recover/sibling-watch.ts';
import { survivorPosition } from '../recover/survivor-position.ts';
import { watchSurvivors } from '../recover/survivor-watch.ts';
import { Quarantine } from '../resync/quarantine.ts';
import { listedUrls } from './membership-warning.ts';
import type { InstanceNetwork } from './platform.ts';
import type { InstanceParts } from './shared.ts';
import { startBackups } from './start-backups.ts';
import { startCompactor } from './start-compactor.ts';

/** @param restart called when a resync has been ordered @returns the function that stops them */
export function startServices(
  { config, logger, metrics, platform, resyncs }: InstanceParts,
  member: Member,
  network: InstanceNetwork,
  restart: () => void,
): () => void {
  const { clock, random, disk, store } = platform;
  const paths = dataPaths(config.dataDir, config.walDir);
  startBackups(config, member, metrics, clock, logger.named('server/backup'));
  const compactor = startCompactor(config, member, clock, logger.named('server/compactor'));
  const defrag = config.autoDefrag
    ? new AutoDefrag({
        member,
        clock,
        random,
        logger: logger.named('server/compactor'),
        ask: (urls) => network.askStanding(urls),
      })
    : undefined;
  const asking: Asking = {
    member,
    ask: network.askHash,
    timeoutMs: requestTimeoutMs(config),
    logger: logger.named('server/corruption'),
  };
  const stopChecks = startChecks(
    asking,
    {
      intervalMs: config.corruptCheckTimeMs,
      compactionIntervalMs: config.compactHashCheck ? config.compactHashCheckTimeMs : 0,
    },
    clock,
  );
  const disputes = new GoDisputes(disk, paths, asking.logger);
  const comparison = new GoComparison({ ...asking, member }, clock, member.goDifferences, (id, differs) =>
    disputes.record(id, differs),
  );
  const quarantine = config.refillCorruptMember
    ? new Quarantine({
        ...asking,
        clock,
        resyncs: resyncs.count,
        holdsGoData: (id) => member.runsGo(id) || disputes.has(id),
        resync: (order) => {
          store.orderResync(disk, paths, order);
          restart();
        },
      })
    : undefined;
  const watching = {
    disk,
    clock,
    logger: logger.named('server/lifecycle'),
    paths,
    peerURLs: config.initialAdvertisePeerUrls,
    listed: listedUrls(config.initialCluster),
    ask: (urls: readonly string[]) => network.askStanding(urls),
  };
  const stopSiblingWatch = watchSiblings(watching, member);
  const stored = ownFormerPeers(watching, survivorPosition(disk, paths)?.peers ?? []);
  const formerUrls = (): string[] => [...stored, ...network.rejectedUrls];
  const stopSurvivorWatch = watchSurvivors(
    {
      ...watching,
      formerUrls,
      isConnected: (id) => network.links.isConnected(id),
      selfHeals: config.selfHeal !== undefined,
    },
    member,
    metrics.survivorsFound,
  );
  const { witnessUrl } = config;
  let stopRetiring: (() => void) | undefined;
  // A restored member that has no quorum has not replaced the old cluster.
  const stopAwaitingReady =
    witnessUrl === undefined
      ? undefined
      : member.onReady(() => {
          const openStore = async () => (await platform.openWitness(witnessUrl, paths.memberDir)).store;
          stopRetiring = retireFormerRecord({ ...watching, random, openStore }, member.agreement.history());
        });
  const stopWarnings = warnAboutMemoryLimits(clock, logger.named('server/memory'));
  return () => {
    stopWarnings();
    stopSiblingWatch();
    stopSurvivorWatch();
    stopAwaitingReady?.();
    stopRetiring?.();
    compactor?.stop();
    defrag?.stop();
    stopChecks();
    comparison.stop();
    quarantine?.stop();
  };
}
