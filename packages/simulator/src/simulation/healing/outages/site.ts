// What an outage needs of its hosts beyond a runbook's site: volumes that come and go, a partition, and doctor.
import type { Site } from '../runbooks/site.ts';

/** The settings that all members share. */
export interface Setup {
  readonly size: number;
  /** The WAL is in a directory of its own, on the same volume. */
  readonly hasWalDir: boolean;
  /** The peer ports require a certificate that the operator lacks. */
  readonly hasPeerTls: boolean;
  readonly hasWitness: boolean;
}

/** Runs `snapshot restore` on a stopped host whose data was moved aside. */
export type Restore = (
  host: number,
  initialCluster: string,
  options: { readonly omitsWalDir: boolean },
) => Promise<void>;

export interface OutageSite
  extends Pick<Site, 'peerUrl' | 'start' | 'stop' | 'recover' | 'command' | 'put' | 'read' | 'pause'> {
  /** Whether a process still has its files open when its volume is removed. A simulated one does not. */
  readonly outlivesVolume: boolean;
  nowMs(): number;
  /** Leaves a read-only mount point until `attach`, or until the next start if `isRenewedAtStart`. */
  detach(host: number, options: { readonly isRenewedAtStart: boolean }): void;
  attach(host: number): void;
  /** Mounts an empty volume, also under a running process. @returns what puts the old one back on the stopped host */
  replaceVolume(host: number): () => void;
  /** Moves the data of a stopped host aside, and also its --wal-dir unless `keepsWal`. */
  moveAside(host: number, options: { readonly keepsWal: boolean }): void;
  /** Replaces the --wal-dir of a stopped host with `member/wal`. */
  useRestoredWal(host: number): void;
  /** Drops the packets between these hosts and the others, until the next call. */
  partition(hosts: readonly number[]): void;
  /** Makes the witness unreachable for these hosts, until the next call. */
  cutOffWitness(hosts: readonly number[]): void;
  /** Deletes the witness's records that are marked as retired. */
  deleteRetiredRecords(): void;
  /** Whether the host reports that either member of its pair would go on without the other. */
  isProtected(host: number): Promise<boolean>;
  /** Writes a key outside the range that `read` returns, with a lease that nobody renews. */
  lease(host: number, ttlSeconds: number): Promise<void>;
  delete(host: number, key: string): Promise<boolean>;
  /** Undefined if the host has no snapshot to give. */
  saveSnapshot(host: number): Promise<Restore | undefined>;
  /** The findings of `etcdctl doctor` for all client URLs. */
  doctor(): Promise<string>;
  /** The latest warnings and errors of the host, since it last became ready or the operator started it. */
  log(host: number): string;
  /** When a process of the host last ended without the operator, by `nowMs`. */
  exitedAtMs(host: number): number;
}
