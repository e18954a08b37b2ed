// Everything outside the process that an instance touches. A server and the simulator differ in this and in nothing else.
import type { Clock, Disk, Random } from '@quorate/base';
import type { Backend, BackendOptions, StoreDamageError } from '@quorate/storage';
import type { ServerConfig } from '../../config/index.ts';
import type { LifecycleView } from '../../contracts/lifecycle.ts';
import type { Place } from '../../datadir/record.ts';
import type { ResyncOrder } from '../../datadir/record-fields.ts';
import type { Logger } from '../../logging/logger.ts';
import type { ObjectStore } from '../../maintenance/archive/stores/object-store.ts';
import type { MemberHost, MemberSizes, WitnessAccess } from '../../member/host.ts';
import type { StagedIndex } from '../../peer/snapshot-files/index.ts';
import type { PasswordHasher } from '../../state/auth/passwords.ts';
import type { ReadyStoreOptions } from '../resync/ready-store.ts';
import type { PeerNetwork } from './peer-network.ts';
import type { Ports } from './ports.ts';

export type InstancePorts = Pick<Ports, keyof Ports>;
export type InstanceNetwork = Omit<PeerNetwork, 'createTransport'> & Pick<MemberHost, 'createTransport'>;

/** The key-value store, whose files do not go through `Disk`. */
interface StoreFiles {
  /** See `readyStore`. */
  ready(options: ReadyStoreOptions, received: StagedIndex | undefined): Promise<StagedIndex | undefined>;
  open(directory: string, options: BackendOptions, onDamage: (error: StoreDamageError) => void): Backend;
  orderResync(disk: Disk, paths: Place, order: ResyncOrder): void;
}

export interface Platform {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly store: StoreFiles;
  readonly passwordHasher: PasswordHasher;
  createPorts(config: ServerConfig, logger: Logger, state: LifecycleView): InstancePorts;
  createNetwork(config: ServerConfig, logger: Logger): InstanceNetwork;
  openObjectStore(url: string, signal: AbortSignal): ObjectStore;
  openWitness(url: string, memberDir: string): Promise<Omit<WitnessAccess, 'disk'>>;
  /** Sizes that have no flag. A server uses their defaults. */
  readonly sizes?: {
    readonly member: MemberSizes;
    readonly archiveBuffer: { readonly limitBytes: number; readonly segmentBytes: number };
  };
}
