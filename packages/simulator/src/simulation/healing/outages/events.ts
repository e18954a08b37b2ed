// What each event of an outage does.
import type { Step } from '../runbooks/steps.ts';
import { type Cluster, RECONNECT_MS, type Snapshot } from './cluster.ts';
import type { Event } from './script.ts';

/** Enough for a member to notice that its files are gone. */
const BRIEFLY_MS = 5000;
/** A member waits 30 s for its files, and its liveness probe needs a few more. */
const LONG_MS = 40_000;
const LEASE_SECONDS = 5;
const REPLICATION_MS = 300;

export class Events implements Record<Event, (step: Step<Event>) => Promise<void>> {
  /** The keys whose last volume was lost. */
  readonly destroyed = new Set<string>();
  /** The hosts whose volumes a restart would bring back. */
  readonly unmounted = new Set<number>();
  /** The hosts that never reach the witness again. */
  withoutWitness: readonly number[] = [];
  /** The hosts that all exited or failed their probes while only their processes held some keys. */
  endedLastCopy: readonly number[] = [];
  readonly #cluster: Cluster;
  readonly #backup: Snapshot;
  readonly #oldVolumes = new Map<number, () => void>();
  #cut: readonly number[] = [];
  #crashed: readonly number[] = [];
  /** The hosts whose processes alone hold some keys, because no other host has them and their own volumes are absent. */
  #lastCopy: { readonly hosts: readonly number[]; readonly sinceMs: number } | undefined;
  /** The keys from before a restore of too few members. A recovery of one of those must not discard them in silence. */
  #unrestored: readonly string[] = [];
  /** The hosts whose volumes hold the last restore, and the key whose deletion it has undone. */
  #restored: { readonly hosts: Set<number>; readonly key: string } | undefined;

  constructor(cluster: Cluster, backup: Snapshot) {
    this.#cluster = cluster;
    this.#backup = backup;
  }

  get reachable(): number[] {
    return this.#cluster.hosts.filter((host) => !this.#cut.includes(host));
  }

  async absent({ hosts, variant }: Step<Event>): Promise<void> {
    const { site, held, views } = this.#cluster;
    const elsewhere = new Set(held.filter((_, host) => !hosts.includes(host)).flat());
    const holders = hosts.filter((host) => views.has(host) && held[host]!.some((key) => !elsewhere.has(key)));
    if (site.outlivesVolume && holders.length > 0) this.#lastCopy = { hosts: holders, sinceMs: site.nowMs() };
    for (const host of hosts) {
      if (variant === 'for-good') this.#loseVolume(host);
      else site.detach(host, { isRenewedAtStart: variant === 'until-restart' });
      if (variant === 'until-restart') this.unmounted.add(host);
    }
    await site.pause(BRIEFLY_MS);
    if (variant === 'long') await site.pause(LONG_MS - BRIEFLY_MS);
    if (variant !== 'briefly' && variant !== 'long') return;
    this.checkLastCopy();
    for (const host of hosts) site.attach(host);
  }

  /** To be called before a volume returns or the operator acts. */
  checkLastCopy(): void {
    if (this.#lastCopy === undefined) return;
    const { hosts, sinceMs } = this.#lastCopy;
    this.#lastCopy = undefined;
    if (hosts.every((host) => this.#cluster.site.exitedAtMs(host) > sinceMs)) this.endedLastCopy = hosts;
  }

  wipe({ hosts }: Step<Event>): Promise<void> {
    return this.#cluster.restart(hosts, (host) => this.#loseVolume(host));
  }

  return({ hosts }: Step<Event>): Promise<void> {
    return this.#cluster.restart(hosts, (host) => this.#oldVolumes.get(host)?.());
  }

  readd({ hosts: [host] }: Step<Event>): Promise<void> {
    return this.#cluster.replace(host);
  }

  async cut({ hosts, variant }: Step<Event>): Promise<void> {
    const cluster = this.#cluster;
    if (variant !== 'crash') await cluster.site.lease(cluster.endpoint ?? 0, LEASE_SECONDS);
    // Let the leased key reach every member. Otherwise it would be a newer write on one side, which the search does not track.
    await cluster.site.pause(REPLICATION_MS);
    cluster.site.partition(hosts);
    this.#cut = hosts;
    if (variant !== 'busy') cluster.withoutClients = hosts;
    // Wait for three TTLs, because an election extends the lease.
    await cluster.site.pause(3 * LEASE_SECONDS * 1000);
    await cluster.write();
    if (variant !== 'crash') return;
    await cluster.writeAndCrash(hosts);
    this.#crashed = hosts;
  }

  recover({ hosts: [host] }: Step<Event>): Promise<void> {
    const survivors = this.reachable.filter((one) => this.#cluster.held[one]!.length > 0);
    for (const key of this.#unrestored) this.#cluster.owed.add(key);
    return this.#cluster.recover(host, survivors);
  }

  async restore({ hosts, variant }: Step<Event>): Promise<void> {
    const [cluster, { keys }] = [this.#cluster, this.#backup];
    const isDeleted = await cluster.site.delete(cluster.endpoint ?? 0, keys[0]!);
    // Behind a partition, the deletion is a write that only a member with a witness accepts, and the restore may not undo it.
    if (isDeleted && this.#cut.length > 0) cluster.writtenAlone.add(keys[0]!);
    await cluster.restore(hosts, this.#backup, {
      omitsWalDir: variant !== '',
      keepsWal: variant === 'without-wal-dir',
    });
    this.#restored = isDeleted ? { hosts: new Set(hosts), key: keys[0]! } : undefined;
    const isMinority = 2 * hosts.length <= cluster.hosts.length;
    this.#unrestored = isMinority ? cluster.held.flat().filter((key) => cluster.owed.has(key)) : [];
    cluster.owed.clear();
    this.destroyed.clear();
    for (const key of keys) cluster.owed.add(key);
  }

  async unreachable({ hosts, variant }: Step<Event>): Promise<void> {
    this.#cluster.site.cutOffWitness(hosts);
    this.withoutWitness = variant === 'for-good' ? hosts : [];
  }

  async stopFaults(): Promise<void> {
    const { site, withoutClients } = this.#cluster;
    site.partition([]);
    site.cutOffWitness(this.withoutWitness);
    this.#cluster.start(this.#crashed);
    if (withoutClients.length > 0) await site.pause(RECONNECT_MS);
    this.#cluster.withoutClients = this.#cut = [];
  }

  #loseVolume(host: number): void {
    const { site, held } = this.#cluster;
    const [putBack, keys] = [site.replaceVolume(host), held[host]!];
    this.#hold(host, []);
    this.unmounted.delete(host);
    this.#oldVolumes.set(host, () => {
      putBack();
      this.#hold(host, keys);
    });
  }

  #hold(host: number, keys: readonly string[]): void {
    const { held } = this.#cluster;
    const before = held[host]!;
    held[host] = keys;
    const left = new Set(held.flat());
    for (const key of before) if (!left.has(key)) this.destroyed.add(key);
    // Once no volume holds the restore, the acknowledged deletion stands.
    const restored = this.#restored;
    if (restored?.hosts.delete(host) && restored.hosts.size === 0) this.#cluster.owed.delete(restored.key);
  }
}
