// The operator's handle on the cluster during an outage. It also records which acknowledged keys each volume holds.
import type { MemberCommand, StartFlags, View } from '../runbooks/site.ts';
import type { OutageSite, Restore } from './site.ts';

const POLL_MS = 1000;
/** A cluster rejects changes until its members have been connected for five seconds. */
const COMMAND_MS = 15_000;
/** How long to wait for a recovered member to serve before the other members are started anyway. */
const HEAD_START_MS = 15_000;
/** How long clients wait before they return to the members of a replaced cluster, so that those can learn of the recovery first. */
export const RECONNECT_MS = 10_000;

export interface Snapshot {
  readonly restore: Restore;
  readonly keys: readonly string[];
}

export class Cluster {
  readonly site: OutageSite;
  readonly hosts: readonly number[];
  /** The acknowledged keys that the cluster must still have. A restore removes the keys that it gives up. */
  readonly owed = new Set<string>();
  /** The acknowledged keys that no second host had right afterwards. */
  readonly writtenAlone = new Set<string>();
  /** By host: the keys that its volume was last seen to hold. */
  readonly held: (readonly string[])[];
  /** The hosts that no client writes to. */
  withoutClients: readonly number[] = [];
  /** What was read from each host that accepted the last write. */
  views = new Map<number, View>();
  readonly #flags: StartFlags[];
  readonly #stopped: Set<number>;
  #writes = 0;

  constructor(site: OutageSite, size: number) {
    this.site = site;
    this.hosts = Array.from({ length: size }, (_, host) => host);
    this.#stopped = new Set(this.hosts);
    this.held = this.hosts.map(() => []);
    const initialCluster = this.#listOf(this.hosts);
    this.#flags = this.hosts.map((host) => ({
      name: `m${host}`,
      initialCluster,
      state: 'new',
      forceNewCluster: false,
    }));
  }

  start(hosts: readonly number[]): void {
    for (const host of hosts) if (this.#stopped.delete(host)) this.site.start(host, () => this.#flags[host]!);
  }

  async stop(hosts: readonly number[]): Promise<void> {
    for (const host of hosts) this.#stopped.add(host);
    await Promise.all(hosts.map((host) => this.site.stop(host)));
  }

  async restart(hosts: readonly number[], whileStopped?: (host: number) => unknown): Promise<void> {
    await this.stop(hosts);
    for (const host of hosts) await whileStopped?.(host);
    this.start(hosts);
  }

  /** Writes through each host that has clients, and then reads from it. */
  async write(): Promise<void> {
    const round = this.#writes++;
    const hosts = this.hosts.filter((host) => !this.withoutClients.includes(host));
    const keyOf = (host: number): string => `key-${round}-${host}`;
    const acknowledged = await Promise.all(hosts.map((host) => this.site.put(host, keyOf(host))));
    const written = hosts.filter((_, at) => acknowledged[at]).map(keyOf);
    for (const key of written) this.owed.add(key);
    const views = await Promise.all(hosts.map((host, at) => acknowledged[at] && this.site.read(host)));
    this.views = new Map(views.flatMap((view, at) => (view ? [[hosts[at]!, view] as const] : [])));
    for (const [host, { keys }] of this.views) this.held[host] = keys;
    for (const key of written)
      if (this.held.filter((keys) => keys.includes(key)).length < 2) this.writtenAlone.add(key);
  }

  /** Stops these hosts as soon as they have acknowledged a write, before their logs mark it as committed. */
  async writeAndCrash(hosts: readonly number[]): Promise<void> {
    const key = `key-${this.#writes++}-last`;
    const isAcknowledged = await this.site.put(hosts[0]!, key);
    await this.stop(hosts);
    if (!isAcknowledged) return;
    this.owed.add(key);
    for (const host of hosts) this.held[host] = [...this.held[host]!, key];
  }

  /** A host of the largest cluster that took the last write. */
  get endpoint(): number | undefined {
    const size = (host: number): number => this.views.get(host)!.members.length;
    return [...this.views.keys()].sort((a, b) => size(b) - size(a))[0];
  }

  /** The hosts that did not accept the last write as voters of the cluster at `endpoint`. */
  get idle(): number[] {
    const main = this.views.get(this.endpoint ?? -1);
    const ids = (view?: View): string => String(view?.members.map(({ id }) => id).sort());
    const votes = (host: number) =>
      main?.members.some(({ url, isLearner }) => url === this.site.peerUrl(host) && !isLearner);
    return this.hosts.filter((host) => !votes(host) || ids(this.views.get(host)) !== ids(main));
  }

  /** Writes until these hosts serve. @returns whether they do */
  serves(hosts: readonly number[], withinMs: number): Promise<boolean> {
    return this.#repeat(withinMs, async () => {
      await this.write();
      return !this.idle.some((host) => hosts.includes(host));
    });
  }

  /** Waits until both members of a pair report that either would go on alone. @returns whether they do */
  isProtected(withinMs: number): Promise<boolean> {
    return this.#repeat(withinMs, async () =>
      (await Promise.all(this.hosts.map((host) => this.site.isProtected(host)))).every(Boolean),
    );
  }

  async saveSnapshot(host: number): Promise<Snapshot | undefined> {
    const restore = await this.site.saveSnapshot(host);
    return restore && { restore, keys: this.held[host]! };
  }

  /**
   * @param omitsWalDir the operator does not pass --wal-dir
   * @param keepsWal the operator does not move the old WAL aside
   */
  restore(
    hosts: readonly number[],
    { restore, keys }: Snapshot,
    { omitsWalDir = false, keepsWal = false } = {},
  ): Promise<void> {
    return this.restart(hosts, (host) => {
      this.site.moveAside(host, { keepsWal });
      this.held[host] = keys;
      return restore(host, this.#listOf(this.hosts), { omitsWalDir });
    });
  }

  async recover(host: number, survivors: readonly number[]): Promise<void> {
    const others = survivors.filter((one) => one !== host);
    await this.stop(others);
    await this.restart([host], () => this.site.recover(host));
    await this.serves([host], HEAD_START_MS);
    this.start(others);
    if (others.length > 0) await this.site.pause(RECONNECT_MS);
  }

  /** etcd's procedure: `member remove`, `member add`, and a start with the printed settings. It ends at a command that fails. */
  async replace(host: number, whileStopped?: () => void): Promise<void> {
    const [via, view] = [...this.views].find(([one]) => one !== host && !this.idle.includes(one)) ?? [];
    if (via === undefined || view === undefined) return;
    const send = (command: MemberCommand) => this.#repeat(COMMAND_MS, () => this.site.command(via, command));
    const url = this.site.peerUrl(host);
    const id = view.members.find((one) => one.url === url)?.id;
    if (id !== undefined && !(await send({ kind: 'memberRemove', id }))) return;
    await this.restart([host], async () => {
      if (!(await send({ kind: 'memberAdd', peerURLs: [url], isLearner: false }))) return;
      const isListed = (one: number) => view.members.some((member) => member.url === this.site.peerUrl(one));
      const initialCluster = this.#listOf(this.hosts.filter((one) => one === host || isListed(one)));
      this.#flags[host] = { ...this.#flags[host]!, initialCluster, state: 'existing' };
      whileStopped?.();
    });
  }

  async #repeat(withinMs: number, attempt: () => Promise<boolean>): Promise<boolean> {
    const deadlineMs = this.site.nowMs() + withinMs;
    while (!(await attempt())) {
      if (this.site.nowMs() >= deadlineMs) return false;
      await this.site.pause(POLL_MS);
    }
    return true;
  }

  #listOf(hosts: readonly number[]): string {
    return hosts.map((host) => `m${host}=${this.site.peerUrl(host)}`).join(',');
  }
}
