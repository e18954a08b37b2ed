// Verifies or resyncs the store, and starts the member.

import { dataPaths } from '../../datadir/data-dir.ts';
import { checkInitially } from '../../maintenance/corruption/initial-check.ts';
import type { MemberHost } from '../../member/host.ts';
import type { Member } from '../../member/member.ts';
import { requestTimeoutMs } from '../../member/timeouts.ts';
import type { StagedIndex } from '../../peer/snapshot-files/index.ts';
import { createMember } from '../bootstrap/create-member.ts';
import { checkStart, type StartParts } from '../check-start.ts';
import type { DamageResponse } from '../resync/damage-response.ts';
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
  const { witnessUrl } = config;
  const host: MemberHost = {
    ...callbacks,
    ...sizes?.member,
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
    openBackend: (directory, options) => store.open(directory, options, (error) => damage.found(error)),
    beforeStart: async (starting) => {
      const parts: StartParts = {
        disk,
        paths: dataPaths(config.dataDir, config.walDir),
        clock,
        logger: logger.named('server/lifecycle'),
        signal,
        ask: (urls, timeoutMs) => network.askStanding(urls, timeoutMs),
        announce: () => network.announceRestore(),
      };
      await checkStart(parts, config, starting);
      if (config.initialCorruptCheck)
        await checkInitially(starting, { ...hashing, logger: logger.named('server/corruption') });
    },
  };
  return createMember(config, host);
}
