// The platform of a server: the system's clock and disk, sockets, LMDB and bcrypt's threads.
import { systemClock, systemRandom } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { historyHash, LmdbBackend } from '@quorate/storage';
import type { ServerConfig } from '../../config/index.ts';
import { parseWitnessUrl } from '../../config/witness-url.ts';
import { identifyDirectory } from '../../datadir/directory-identity.ts';
import { updateRecord } from '../../datadir/record.ts';
import { openObjectStore } from '../../maintenance/archive/stores/open-store.ts';
import { bucketUrl } from '../../maintenance/archive/stores/s3-bucket.ts';
import { openWitnessStore } from '../../maintenance/witness/open-witness-store.ts';
import { bcryptHasher } from '../../state/auth/passwords.ts';
import { readyStore } from '../resync/ready-store.ts';
import type { MemberTls } from '../tls/tls.ts';
import { PeerNetwork } from './peer-network.ts';
import type { Platform } from './platform.ts';
import { Ports } from './ports.ts';

export function nodePlatform(tls: MemberTls, { unsafeNoStoreSync }: ServerConfig): Platform {
  return {
    clock: systemClock,
    random: systemRandom,
    disk: nodeDisk,
    store: {
      ready: readyStore,
      open: (directory, options, onDamage) =>
        new LmdbBackend({
          ...options,
          directory,
          isVerified: true,
          onDamage,
          unsafeNoSync: unsafeNoStoreSync,
        }),
      orderResync: (disk, paths, resync) => updateRecord(disk, paths, { resync }),
    },
    passwordHasher: bcryptHasher,
    createPorts: (config, logger, state) => new Ports({ config, tls, logger, state }),
    createNetwork: (config, logger) => new PeerNetwork(config, tls.toPeers, systemClock, logger),
    openObjectStore,
    openWitness: async (url, memberDir) => {
      const settings = parseWitnessUrl(url);
      const { location } = settings;
      return {
        store: openWitnessStore(settings),
        urlHash: historyHash(url, location.kind === 's3' ? bucketUrl(location, '', process.env) : ''),
        directory: identifyDirectory(memberDir),
      };
    },
  };
}
