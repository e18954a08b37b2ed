// Performs a runbook on the hosts of a `Site`, writes through every host after each step, and records what clients can see.
import type { Outcome } from './judge.ts';
import type { Backup, Image, Listed, MemberCommand, Site, StartFlags, View } from './site.ts';
import { NEIGHBOURS, OWN_HOSTS, parseRunbook, type Step, type Verb } from './steps.ts';

/** The pause between two hosts of a staggered start. A member that is not ready asks its peers after 3 s. */
const STAGGER_MS = 7000;
/** A pause that is longer than a member waits before it changes its own peer URL. */
const LINGER_MS = 16_000;

interface Unit extends Omit<StartFlags, 'initialCluster'> {
  readonly list: readonly number[];
}

export async function performRunbook(
  site: Site,
  runbook: string,
  onStep: (step: Step) => void = () => {},
): Promise<Outcome> {
  const operator = new Operator(site);
  for (const [at, step] of parseRunbook(runbook).entries()) {
    onStep(step);
    await operator[step.verb](step);
    await operator.write(at);
  }
  return operator.outcome();
}

class Operator implements Record<Verb, (step: Step) => Promise<void>> {
  readonly #site: Site;
  readonly #units = new Map<number, Unit>();
  readonly #running = new Set<number>();
  readonly #learners = new Set<number>();
  readonly #images = new Map<number, Image>();
  readonly #acknowledged = new Map<string, number>();
  readonly #sacrificed = new Set<string>();
  readonly #emptied = new Set<number>();
  readonly #everEmptied = new Set<number>();
  readonly #foundedAgain = new Set<number>();
  readonly #split = new Set<number>();
  readonly #undone: string[] = [];
  readonly #displaced: number[] = [];
  readonly #everListed = new Set<string>();
  #backup: { readonly restore: Backup; readonly keys: readonly string[] } | undefined;

  constructor(site: Site) {
    this.#site = site;
  }

  async found(step: Step): Promise<void> {
    for (const host of step.hosts) this.#start(host, { list: step.hosts });
    await this.write('first');
    await this.backup(step);
  }

  async backup({ hosts: [source] }: Step): Promise<void> {
    const keys = (await this.#site.read(source))?.keys;
    if (keys !== undefined) this.#backup = { restore: await this.#site.saveBackup(source), keys };
    const hosts = this.#ownRunning();
    await this.#whileStopped(
      hosts,
      async (host) => void this.#images.set(host, await this.#site.saveImage(host)),
    );
  }

  async add(step: Step): Promise<void> {
    const [site, [host], isLearner] = [this.#site, step.hosts, step.variant === 'learner'];
    await this.remove(step);
    const [url, found] = [site.peerUrl(host), await this.#endpoint(host)];
    if (!found || !(await this.#command(found.via, { kind: 'memberAdd', peerURLs: [url], isLearner })))
      return;
    // This read fails if a voter was added to a cluster of one, because the quorum now needs that voter.
    const added = (await site.read(found.via))?.members.find((one) => one.url === url);
    await this.#stop([host]);
    site.wipe(host);
    this.#emptied.delete(host);
    this.#everEmptied.add(host);
    if (isLearner) this.#learners.add(host);
    const list = OWN_HOSTS.filter(
      (one) => one === host || found.members.some((member) => member.url === site.peerUrl(one)),
    );
    this.#start(host, { list, state: 'existing', forceNewCluster: false });
    await (isLearner ? site.pause(STAGGER_MS) : this.#settle());
    if (added !== undefined) await this.#expectListed(found.via, added, 'member add');
  }

  async promote({ hosts: [host] }: Step): Promise<void> {
    const found = await this.#endpoint(host);
    if (
      found?.own?.isLearner &&
      (await this.#command(found.via, { kind: 'memberPromote', id: found.own.id }))
    )
      this.#learners.delete(host);
  }

  async remove({ hosts: [host] }: Step): Promise<void> {
    const found = await this.#endpoint(host);
    if (
      !found ||
      (found.own && !(await this.#command(found.via, { kind: 'memberRemove', id: found.own.id })))
    )
      return;
    await this.#stop([host]);
    this.#units.delete(host);
    this.#learners.delete(host);
  }

  async move({ hosts: [host], variant }: Step): Promise<void> {
    const [url, found] = [this.#site.nextPeerUrl(host), await this.#endpoint(host)];
    const isUpdated =
      variant !== 'silently' &&
      found?.own &&
      (await this.#command(found.via, { kind: 'memberUpdate', id: found.own.id, peerURLs: [url] }));
    if (isUpdated && variant === 'reboot') {
      await this.#site.pause(1000);
      await this.#whileStopped([host]);
      await this.#site.pause(LINGER_MS);
      await this.#expectListed(found.via, { ...found.own!, url }, 'member update');
    }
    await this.#whileStopped([host], async () => this.#site.readdress(host));
    if (!isUpdated) await this.#site.pause(LINGER_MS);
  }

  async restore({ hosts, variant }: Step): Promise<void> {
    const [flags, offline] = variant.split('-');
    const all = OWN_HOSTS.filter((host) => this.#units.has(host));
    const others = offline ? this.#ownRunning().filter((host) => !hosts.includes(host)) : [];
    this.#lose(hosts, this.#backup?.keys ?? []);
    await this.#stop(others);
    await this.#whileStopped(hosts, async (host) => {
      this.#site.wipe(host);
      await this.#backup?.restore(
        host,
        flags === 'bare' ? undefined : this.#listOf(flags === 'all' ? all : [host]),
      );
    });
    await this.#stagger(others);
    if (hosts.length > 1) await this.#findSplit(hosts);
  }

  async force({ hosts: [host], variant }: Step): Promise<void> {
    if (!this.#units.has(host)) return;
    await this.#abandonAllBut(host);
    this.#start(host, { forceNewCluster: true });
    await this.#settle();
    if (variant === 'once') this.#units.set(host, { ...this.#units.get(host)!, forceNewCluster: false });
  }

  async recover({ hosts: [host] }: Step): Promise<void> {
    if (!this.#units.has(host)) return;
    await this.#abandonAllBut(host);
    await this.#site.recover(host);
    this.#start(host);
  }

  async wipe({ hosts, variant }: Step): Promise<void> {
    const others = variant === 'offline' ? this.#ownRunning().filter((host) => !hosts.includes(host)) : [];
    this.#lose(hosts, []);
    await this.#stop(others);
    await this.#whileStopped(hosts, async (host) => this.#site.wipe(host));
    if (others.length > 0) await this.#site.pause(STAGGER_MS);
    await this.#views();
    await this.#stagger(others);
  }

  async copy({ hosts }: Step): Promise<void> {
    const [source, target = source] = hosts;
    this.#lose([target], []);
    await this.#whileStopped(hosts, async (host) => {
      if (host === target) await (await this.#site.saveImage(source))(target, 'copy');
    });
  }

  async revert({ hosts }: Step): Promise<void> {
    this.#lose(
      hosts.filter((host) => this.#images.has(host)),
      [],
    );
    await this.#whileStopped(hosts, async (host) => this.#images.get(host)?.(host, 'clone'));
  }

  async 'mount-late'({ hosts: [host] }: Step): Promise<void> {
    // The host counts as emptied, because the late mount hides whatever the member has stored by then.
    this.#emptied.add(host);
    this.#everEmptied.add(host);
    let image: Image;
    await this.#whileStopped([host], async () => {
      image = await this.#site.saveImage(host);
      this.#site.wipe(host);
    });
    await this.#site.pause(LINGER_MS);
    await this.#whileStopped([host], () => image(host, 'clone'));
  }

  async reboot({ hosts }: Step): Promise<void> {
    const [first, ...others] = hosts.filter((host) => this.#units.has(host));
    await this.#stop(hosts);
    if (first !== undefined) this.#start(first);
    await this.#stagger(others);
  }

  /** The second cluster's settings name only its own hosts. All but the first are empty, and run while the first one reboots. */
  async neighbour(step: Step): Promise<void> {
    const [site, [source], [first, second, third]] = [this.#site, step.hosts, NEIGHBOURS];
    const [variant, haste] = step.variant.split('-');
    const isClone = variant === 'clone' || variant === 'renamed';
    const startEmpty = (host: number): void => this.#start(host, { list: NEIGHBOURS, state: 'existing' });
    // A host that has lost its data and has not rejoined has nothing to copy.
    if (variant !== 'restore' && this.#emptied.has(source) && !(await site.read(source))) return;
    // For `recover`, stop the source's whole cluster, because the recovery is refused while that cluster can be reached.
    const stopped = this.#ownRunning().filter(
      (host) => variant === 'recover' || (variant !== 'restore' && host === source),
    );
    await this.#stop(stopped);
    if (variant === 'restore') await this.#backup?.restore(first, this.#listOf([first]));
    else await (await site.saveImage(source))(first, isClone ? 'clone' : 'copy');
    if (variant === 'recover') await site.recover(first);
    const name = `m${variant === 'restore' || variant === 'renamed' ? first : source}`;
    this.#start(first, { name, list: NEIGHBOURS, forceNewCluster: variant === 'force' });
    if (haste !== undefined) {
      if (variant !== 'clone') for (const host of stopped.splice(0)) this.#start(host);
      if (haste === 'added')
        await this.#command(first, { kind: 'memberAdd', peerURLs: [site.peerUrl(second)], isLearner: true });
      for (const host of [second, third]) startEmpty(host);
      if (haste === 'misdirected') await this.#misdirectUpdate(source, first);
    }
    await site.pause(LINGER_MS);
    // Record the member lists now, because a change that the second cluster has made may be gone once the source is back.
    await this.#views();
    if (variant === 'renamed' && (await site.put(first, 'key-copy')))
      this.#acknowledged.set('key-copy', first);
    // Stop the clone, because nothing tells one with its source's name from a member that has moved.
    if (isClone) await this.#stop([first]);
    for (const host of stopped) this.#start(host);
    await this.#settle();
    await this.#stop([first]);
    if (haste === undefined) for (const host of [second, third]) startEmpty(host);
    else await site.pause(STAGGER_MS);
    this.#start(first, { forceNewCluster: false });
    await site.pause(STAGGER_MS);
    if (isClone) await this.#stop(NEIGHBOURS);
  }

  async write(label: number | string): Promise<void> {
    await this.#settle();
    for (const host of this.#running) {
      const key = `key-${label}-${host}`;
      if (!this.#learners.has(host) && (await this.#site.put(host, key))) this.#acknowledged.set(key, host);
    }
    const [views, hosts] = [await this.#views(), this.#ownRunning()];
    if (hosts.every((host) => views.get(host)?.members.length === hosts.length)) this.#emptied.clear();
  }

  async outcome(): Promise<Outcome> {
    // Wait for the learners, which no step has done. They are judged too, because their hosts may be voters in the other run.
    for (const host of this.#learners)
      if (this.#running.has(host))
        await this.#site.settle(async () => (await this.#site.read(host)) !== undefined);
    const views = await this.#views([...this.#running]);
    const idle = [...this.#running].filter((host) => !views.has(host));
    return {
      views,
      lastWords: new Map(idle.map((host) => [host, this.#site.lastWords(host)])),
      withheld: new Map(idle.map((host) => [host, this.#site.withheldKeys?.(host) ?? []])),
      acknowledged: this.#acknowledged,
      sacrificed: this.#sacrificed,
      emptied: this.#emptied,
      foundedAgain: [...this.#foundedAgain],
      split: [...this.#split],
      undone: this.#undone,
      displaced: this.#displaced,
      intruders: NEIGHBOURS.map((host) => this.#site.peerUrl(host)).filter((url) =>
        this.#everListed.has(url),
      ),
    };
  }

  async #misdirectUpdate(source: number, copy: number): Promise<void> {
    const site = this.#site;
    await site.pause(STAGGER_MS);
    const found = await this.#endpoint(source);
    if (found?.own === undefined) return;
    const { via, own } = found;
    const served = await this.#views();
    for (const [target, host] of [
      [via, copy],
      [copy, copy],
      [via, source],
    ] as const) {
      await this.#command(target, { kind: 'memberUpdate', id: own.id, peerURLs: [site.peerUrl(host)] });
      await site.pause(STAGGER_MS);
    }
    const serves = await this.#views();
    for (const host of OWN_HOSTS) {
      if (
        served.get(host)?.members.some(({ url }) => !serves.get(host)?.members.some((one) => one.url === url))
      )
        this.#displaced.push(host);
    }
  }

  async #views(
    hosts: readonly number[] = [...this.#running].filter((host) => !this.#learners.has(host)),
  ): Promise<Map<number, View>> {
    const read = await Promise.all(hosts.map((host) => this.#site.read(host)));
    const views = new Map(read.flatMap((view, at) => (view ? [[hosts[at]!, view] as const] : [])));
    for (const host of OWN_HOSTS) {
      const [view, unit] = [views.get(host), this.#units.get(host)];
      for (const { url } of view?.members ?? []) this.#everListed.add(url);
      const isEmpty =
        this.#backup !== undefined && view?.keys.every((key) => !key.includes('first')) === true;
      if (isEmpty && unit?.state === 'new' && unit.list.some((one) => !this.#everEmptied.has(one)))
        this.#foundedAgain.add(host);
    }
    return views;
  }

  /** Records the hosts that serve in different clusters, although the flags of each name the other. */
  async #findSplit(hosts: readonly number[]): Promise<void> {
    await this.#settle();
    const views = await this.#views(hosts.filter((host) => this.#running.has(host)));
    const lacks = (host: number, other: number): boolean =>
      this.#units.get(host)!.list.includes(other) && views.get(host)!.members.length === 1;
    for (const host of views.keys())
      if ([...views.keys()].some((other) => other !== host && lacks(host, other) && lacks(other, host)))
        this.#split.add(host);
  }

  #settle(): Promise<void> {
    return this.#site.settle(async () => {
      const views = await this.#views();
      const votes = (host: number) =>
        views
          .get(host)
          ?.members.every(({ url, isLearner }) => !isLearner || url !== this.#site.peerUrl(host));
      return [...this.#running].every((host) => this.#learners.has(host) || votes(host));
    });
  }

  /** Picks another serving host to send commands to, in the largest cluster if there are several. `own` is its entry for `host`. */
  async #endpoint(host: number) {
    const views = [...(await this.#views())].filter(([via]) => via !== host && OWN_HOSTS.includes(via));
    const [via, view] = views.sort(([a, x], [b, y]) => y.members.length - x.members.length || a - b)[0] ?? [];
    if (via === undefined || view === undefined) return undefined;
    return {
      via,
      members: view.members,
      own: view.members.find(({ url }) => url === this.#site.peerUrl(host)),
    };
  }

  /** Retries the command, because a cluster rejects changes until its members have been connected for five seconds. */
  async #command(via: number, command: MemberCommand): Promise<boolean> {
    let isDone = false;
    await this.#site.settle(async () => {
      isDone = await this.#site.command(via, command);
      return isDone;
    });
    return isDone;
  }

  async #expectListed(via: number, { id, url, isLearner }: Listed, command: string): Promise<void> {
    const members = (await this.#site.read(via))?.members;
    if (members?.some((one) => one.id === id && one.url === url && one.isLearner === isLearner) === false)
      this.#undone.push(`"${command}" for ${url}`);
  }

  /** Records that these hosts have lost their data. Once a majority of the running voters has, only the keys in `kept` must survive. */
  #lose(hosts: readonly number[], kept: readonly string[]): void {
    for (const host of hosts) for (const set of [this.#emptied, this.#everEmptied]) set.add(host);
    const voters = this.#ownRunning().filter((host) => !this.#learners.has(host));
    if (2 * this.#emptied.size > voters.length) this.#sacrificeAllBut(kept);
  }

  async #abandonAllBut(host: number): Promise<void> {
    // A follower learns of the last commit with the next heartbeat.
    await this.#site.pause(1000);
    this.#sacrificeAllBut((await this.#site.read(host))?.keys ?? []);
    this.#learners.delete(host);
    await this.#stop(OWN_HOSTS);
  }

  #sacrificeAllBut(kept: readonly string[]): void {
    for (const [key, host] of this.#acknowledged)
      if (OWN_HOSTS.includes(host) && !kept.includes(key)) this.#sacrificed.add(key);
  }

  #ownRunning(): number[] {
    return OWN_HOSTS.filter((host) => this.#running.has(host));
  }

  #listOf(hosts: readonly number[]): string {
    return hosts
      .map((host) => `${this.#units.get(host)?.name ?? `m${host}`}=${this.#site.peerUrl(host)}`)
      .join(',');
  }

  #start(host: number, changes: Partial<Unit> = {}): void {
    const usual: Unit = { name: `m${host}`, list: [], state: 'new', forceNewCluster: false };
    let unit = { ...usual, ...this.#units.get(host), ...changes };
    this.#units.set(host, unit);
    this.#running.add(host);
    this.#site.start(host, () => {
      unit = this.#units.get(host) ?? unit;
      return { ...unit, initialCluster: this.#listOf(unit.list) };
    });
  }

  async #stop(hosts: readonly number[]): Promise<void> {
    await Promise.all(
      hosts.filter((host) => this.#running.delete(host)).map((host) => this.#site.stop(host)),
    );
  }

  async #whileStopped(hosts: readonly number[], work?: (host: number) => Promise<void>): Promise<void> {
    const installed = hosts.filter((host) => this.#units.has(host));
    await this.#stop(installed);
    for (const host of installed) await work?.(host);
    for (const host of installed) this.#start(host);
  }

  async #stagger(hosts: readonly number[]): Promise<void> {
    for (const host of hosts) {
      await this.#site.pause(STAGGER_MS);
      this.#start(host);
    }
  }
}
