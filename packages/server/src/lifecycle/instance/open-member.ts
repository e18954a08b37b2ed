// Verifies or resyncs the store, and starts the member on the real disk and network.
import { nodeDisk, systemClock, systemRandom } from '@quorate/base';
import { LmdbBackend } from '@quorate/storage';
import { createMember } from '../../bootstrap/create-member.ts';
import { checkInitially } from '../../corruption/initial-check.ts';
import { dataPaths } from '../../datadir/data-dir.ts';
import { createDiscovery } from '../../discovery/discover.ts';
import type { Member } from '../../member/member.ts';
import type { MemberOptions } from '../../member/options.ts';
import { requestTimeoutMs } from '../../member/settings.ts';
import type { StagedIndex } from '../../snapshot/index.ts';
import { checkFirstStart } from '../recover/first-start.ts';
import type { DamageResponse } from '../resync/damage-response.ts';
import { readyStore } from '../resync/ready-store.ts';
import { memberOptions } from './member-options.ts';
import { listedIn } from './membership-warning.ts';
import type { PeerNetwork } from './peer-network.ts';
import type { InstanceParts } from './shared.ts';

export interface MemberWiring extends Pick<MemberOptions, 'onApplied' | 'onFatal'> {
  readonly network: PeerNetwork;
  readonly damage: DamageResponse;
  /** The index of a store that the previous instance has received. */
  readonly received: StagedIndex | undefined;
  readonly signal: AbortSignal;
  onReplaced(): void;
}

/** The caller has locked the data directory. @throws FatalError (rejects) */
export async function openMember(
  { config, logger, metrics, resyncs, state }: InstanceParts,
  { network, damage, received, signal, ...callbacks }: MemberWiring,
): Promise<Member> {
  const hashing = { ask: network.askHash, timeoutMs: requestTimeoutMs(config.electionTimeoutMs) };
  const stagedIndex = await readyStore(
    {
      ...hashing,
      resyncs: config.refillCorruptMember,
      defragThresholdBytes: config.bootstrapDefragThresholdBytes ?? 0,
      onProgress: (revisions) => metrics.memberObserver.restoring?.(revisions),
      attempts: resyncs,
      dataDir: config.dataDir,
      walDir: config.walDir,
      disk: nodeDisk,
      clock: systemClock,
      logger: logger.named('server/store'),
      fetch: (memberId, clusterId, url, path) => {
        state.enter('resyncing', `fetching the store from ${url}`);
        return network.fetchSnapshot(memberId, clusterId, url, path);
      },
    },
    received,
  );
  const discover = createDiscovery(config, { clock: systemClock, logger: logger.named('server/discovery') });
  return createMember({
    ...memberOptions(config),
    ...(discover === undefined ? {} : { discover }),
    ...callbacks,
    stagedIndex,
    distrustsWal: true,
    clock: systemClock,
    random: systemRandom,
    disk: nodeDisk,
    logger: logger.named('server/member'),
    observer: metrics.memberObserver,
    createTransport: (receiver, cluster) => network.createTransport(receiver, cluster),
    inquirer: network.inquirer,
    openBackend: (directory, options) =>
      new LmdbBackend({ ...options, directory, isVerified: true, onDamage: (error) => damage.found(error) }),
    beforeStart: async (starting) => {
      await checkFirstStart(
        {
          disk: nodeDisk,
          paths: dataPaths(config.dataDir, config.walDir),
          inquirer: network.inquirer,
          clock: systemClock,
          logger: logger.named('server/lifecycle'),
          signal,
          ask: (urls) => network.askStanding(urls),
        },
        starting.members,
        [...listedIn(config.initialCluster).values()].flat(),
      );
      if (config.initialCorruptCheck)
        await checkInitially(starting, { ...hashing, logger: logger.named('server/corruption') });
    },
  });
}
