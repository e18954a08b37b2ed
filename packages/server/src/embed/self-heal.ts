// Connects --self-heal to the real disk, clock, network and server. See heal/DESIGN.md.
import { hex64, nodeDisk, systemClock, systemRandom } from '@quorate/base';
import { archiveHoldsData } from '../archive/holds-data.ts';
import { deleteJoinRecord } from '../bootstrap/join-record.ts';
import type { SelfHealSettings } from '../config/join-settings.ts';
import { dataPaths } from '../datadir/data-dir.ts';
import { Healer, type Started } from '../heal/healer.ts';
import type { HealParts } from '../heal/parts.ts';
import { memberTls } from '../tls/tls.ts';
import { RealHealNetwork } from './heal-network.ts';
import type { StartOptions } from './join.ts';
import type { EmbeddedServer } from './server.ts';

/** Resolves when the member serves clients and votes. @throws FatalError (rejects) */
export async function startHealing(
  { config, logger, signal, onFatal }: StartOptions,
  { credentials, whenRemoved }: SelfHealSettings,
  start: (options: StartOptions) => Promise<EmbeddedServer>,
): Promise<EmbeddedServer> {
  const { archive } = config;
  const parts: HealParts = {
    name: config.name,
    peerURLs: config.initialAdvertisePeerUrls,
    mayFound: config.initialClusterState === 'new',
    paths: dataPaths(config.dataDir, config.walDir),
    disk: nodeDisk,
    clock: systemClock,
    random: systemRandom,
    logger: logger.named('server/self-heal'),
    network: new RealHealNetwork(config, credentials, await memberTls(config, logger), logger),
    archiveHoldsData: archive && ((cancel) => archiveHoldsData(archive.url, cancel)),
  };
  const healer = new Healer<Started & { readonly server: EmbeddedServer }>(parts, {
    onFatal,
    whenRemoved,
    start: async (origin, signal, onFatal) => {
      const callers = new Set<string>();
      const server = await start({
        config: { ...config, origin, initialClusterState: origin.identity?.founding ? 'new' : 'existing' },
        logger,
        signal,
        onFatal,
        onPeerStream: (from) => callers.size < MAX_CALLERS && callers.add(from),
      });
      // This has taken over any unfinished --join, so a later --join must not discard the data.
      deleteJoinRecord(parts.paths);
      return {
        server,
        get member() {
          return server.member;
        },
        wasDialledBy: (id) => callers.has(hex64(id)),
        stop: () => server.stop(),
      };
    },
  });
  await healer.run(signal);
  return {
    get member() {
      return healer.current.server.member;
    },
    get isBetweenMembers() {
      return healer.isHealing || healer.current.server.isBetweenMembers;
    },
    stop: () => healer.stop(),
  };
}

/** Senders of streams that are remembered for the promotion. */
const MAX_CALLERS = 1000;
