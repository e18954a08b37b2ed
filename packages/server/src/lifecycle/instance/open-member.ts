// Verifies or resyncs the store, and starts the member.

import { dataPaths } from '../../datadir/data-dir.ts';
import { checkInitially } from '../../maintenance/corruption/initial-check.ts';
import type { MemberHost } from '../../member/host.ts';
import type { Member } from '../../member/member.ts';
import { requestTimeoutMs } from '../../member/timeouts.ts';
import { createDiscovery } from '../../peer/discovery/discover.ts';
import type { StagedIndex } from '../../peer/snapshot-files/index.ts';
import { createMember } from '../bootstrap/create-member.ts';
import { checkFirstStart, type FirstStartParts } from '../recover/first-start.ts';
import { checkSeparateRestores } from '../recover/separate-restores.ts';
import type { DamageResponse } from '../resync/damage-response.ts';
import { listedUrls } from './membership-warning.ts';
import type { InstanceNetwork } from './platform.ts';
import type { InstanceParts } from './shared.ts';

export interface MemberWiring extends Pick<MemberHost, 'onApplied' | 'onFatal' | 'judgeRestart'> {
  readonly network: InstanceNetwork;
  readonly damage: DamageResponse;
  /** The key index of the store that the previous instance received in a snapshot. */
  readonly received: StagedIndex | undefined;
  readonly signal: AbortSignal;
  onReplaced(): void;
}

/** The caller has locked the data directory. @throws FatalError (rejects) */
export async function openMember(
  { config, logger, metrics, platform, resyncs, state }: InstanceParts,
  { network, damage, received, signal, ...callbacks }: MemberWiring,
): Promise<Member> {
  const { clock, random, disk, store, passwordHasher, sizes } = platform;
  const hashing = { ask: network.askHash, timeoutMs: requestTimeoutMs(config) };
  const stagedIndex = await store.ready(
    {
      ...hashing,
      resyncs: config.refillCorruptMember,
      lacksStore: config.origin?.lacksStore === true,
      defragThresholdBytes: config.bootstrapDefragThresholdBytes,
      onProgress: (revisions) => metrics.memberObserver.restoring(revisions),
      attempts: resyncs,
      dataDir: config.dataDir,
      walDir: config.walDir,
      initialCluster: config.initialCluster,
      disk,
      clock,
      logger: logger.named('server/store'),
      fetch: (memberId, clusterId, url, path) => {
        state.enter('resyncing', `fetching the store from ${url}`);
        return network.fetchSnapshot(memberId, clusterId, url, path);
      },
    },
    received,
  );
  const discover = createDiscovery(config, { clock, logger: logger.named('server/discovery') });
  const { witnessUrl } = config;
  const host: MemberHost = {
    ...callbacks,
    ...sizes?.member,
    discover,
    stagedIndex,
    openWitness:
      witnessUrl === undefined ? undefined : (memberDir) => platform.openWitness(witnessUrl, memberDir),
    passwordHasher,
    clock,
    random,
    disk,
    logger: logger.named('server/member'),
    observer: metrics.memberObserver,
    createTransport: (receiver, cluster) => network.createTransport(receiver, cluster),
    inquirer: network.inquirer,
    openBackend: (directory, options) => store.open(directory, options, (error) => damage.found(error)),
    beforeStart: async (starting) => {
      const parts: FirstStartParts = {
        disk,
        paths: dataPaths(config.dataDir, config.walDir),
        inquirer: network.inquirer,
        clock,
        logger: logger.named('server/lifecycle'),
        signal,
        peerURLs: config.initialAdvertisePeerUrls,
        listed: listedUrls(config.initialCluster),
        ask: (urls) => network.askStanding(urls),
      };
      await checkSeparateRestores(parts, config, starting.members, () => network.announceRestore());
      await checkFirstStart(parts, starting.members);
      if (config.initialCorruptCheck)
        await checkInitially(starting, { ...hashing, logger: logger.named('server/corruption') });
    },
  };
  return createMember(config, host);
}
