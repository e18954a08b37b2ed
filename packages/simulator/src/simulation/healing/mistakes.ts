// Incidents in which an operator's mistake, or a disk that loses writes, could lead --self-heal to destroy data or a quorum.
import { copyImage } from './copy-image.ts';
import type { HealWorld } from './heal-world.ts';
import type { Incidents } from './incidents.ts';
import { Lineage } from './lineage.ts';
import type { Machine } from './machine.ts';
import { appendTornRecord } from './wal-tail.ts';

/** A slow reboot. */
const REBOOT_MS = 15_000;
const SHORT_LOG = { snapshotCount: 3, snapshotCatchupEntries: 1 };
const WHOLE_LOG = { snapshotCount: 100_000, snapshotCatchupEntries: 5000 };

export class Mistakes {
  readonly #world: HealWorld;
  readonly #incidents: Incidents;
  /** The log that each survivor's last recovery began. */
  readonly #recovered = new Map<Machine, Lineage>();

  constructor(world: HealWorld, incidents: Incidents) {
    this.#world = world;
    this.#incidents = incidents;
  }

  /** A member's lost disk is replaced by a copy of another member's disk. That other member restarts late. */
  async copy(): Promise<void> {
    const [source, target] = this.#incidents.shuffled() as [Machine, Machine];
    source.disable();
    target.disable();
    target.node.mount(await copyImage(source.node.image(), target.node));
    this.#incidents.lost.add(target);
    target.enable();
    await this.#world.pause(REBOOT_MS);
    source.enable();
  }

  /** An empty machine starts with the name of a member that is rebooting. */
  async namesake(): Promise<void> {
    const [victim] = this.#incidents.shuffled().slice(-1) as [Machine];
    const impostor = this.#world.machines.find(({ isEnabled }) => !isEnabled);
    if (impostor === undefined) return;
    victim.disable();
    impostor.node.wipe();
    impostor.lineage = undefined;
    impostor.name = victim.name;
    impostor.enable();
    await this.#world.pause(REBOOT_MS);
    victim.enable();
    await this.#incidents.expectAdvice([impostor], /change --name/);
    impostor.disable();
    impostor.name = impostor.node.name;
  }

  /** A copy of a rebooting member's files starts under that member's name on another machine. */
  async copyElsewhere(): Promise<void> {
    const source = this.#incidents.shuffled().at(-1)!;
    const impostor = this.#world.machines.find(({ isEnabled }) => !isEnabled);
    if (impostor === undefined) return;
    source.disable();
    impostor.node.mount(await copyImage(source.node.image(), impostor.node));
    Object.assign(impostor, { name: source.name, lineage: undefined, mustNotServe: true, lastWords: '' });
    impostor.enable();
    await this.#world.pause(REBOOT_MS);
    source.enable();
    await this.#incidents.expectAdvice([impostor], /is running at .* copy/);
    impostor.disable();
    impostor.node.wipe();
    Object.assign(impostor, { name: impostor.node.name, mustNotServe: false });
  }

  /** A bare majority acknowledges writes. All its members but one lose them to a torn WAL, and that one boots last. */
  async tornTail(): Promise<void> {
    const [keeper, ...others] = this.#incidents.shuffled() as [Machine, ...Machine[]];
    const torn = others.slice(0, others.length >> 1);
    for (const machine of [keeper, ...others]) machine.disable();
    const images = [];
    for (const { node } of torn) images.push(await copyImage(node.image(), node));
    for (const machine of [keeper, ...torn]) machine.enable();
    await this.#awaitWrites(3);
    for (const machine of [keeper, ...torn]) machine.disable();
    for (const [at, machine] of torn.entries()) {
      machine.node.mount(images[at]!);
      appendTornRecord(machine);
    }
    for (const machine of others) machine.enable();
    await this.#world.pause(REBOOT_MS);
    keeper.enable();
  }

  /** The only member's WAL loses entries that its store has applied. */
  async soleLostTail(): Promise<void> {
    const [machine, ...others] = this.#incidents.shuffled() as [Machine, ...Machine[]];
    if (others.length > 0) return;
    const { node } = machine;
    machine.disable();
    const { disk } = await copyImage(node.image(), node);
    machine.enable();
    await this.#awaitWrites(3);
    await this.#stopWhenIdle([machine]);
    node.mount({ ...node.image(), disk });
    // The lost entries' v2 writes are gone, so the states differ from here on. The v3 keys must all be there.
    const earlier = this.#incidents.lineage;
    this.#incidents.lineage = machine.lineage = earlier.rewound(this.#world.report, earlier.acknowledged);
    machine.enable();
  }

  /** A majority is reverted to snapshots, and boots after a member that has the later writes. */
  async revert(): Promise<void> {
    const { intact, reverted } = await this.#revertMajority(WHOLE_LOG);
    for (const machine of intact) {
      // The reverted members campaign first.
      machine.flags = { ...machine.flags, electionTimeoutMs: 10_000, initialElectionTickAdvance: false };
      machine.enable();
    }
    await this.#world.pause(1000);
    for (const machine of reverted) machine.enable();
  }

  /** A majority is reverted, boots first and accepts writes, usually in the term that it had reached before. */
  fork(): Promise<void> {
    return this.#fork(WHOLE_LOG);
  }

  /** The same, but both sides have compacted their logs, and the majority has restarted since. */
  lateFork(): Promise<void> {
    return this.#fork(SHORT_LOG);
  }

  async #fork(flags: Machine['flags']): Promise<void> {
    const [world, incidents] = [this.#world, this.#incidents];
    const { intact, reverted, keys } = await this.#revertMajority(flags);
    const earlier = incidents.lineage;
    incidents.lineage = earlier.rewound(world.report, keys);
    for (const machine of reverted) {
      machine.lineage = incidents.lineage;
      machine.enable();
    }
    await this.#awaitWrites(earlier.acknowledged.length - keys.length + 20);
    if (flags === SHORT_LOG) {
      for (const machine of reverted) machine.kill();
      await this.#awaitWrites(3);
    }
    for (const machine of intact) {
      incidents.mayExit.add(machine);
      machine.mustNotServe = true;
      machine.enable();
    }
    await incidents.expectAdvice(intact, /only copy/);
    for (const machine of intact) this.#empty(machine);
  }

  /** One member is recovered while the others serve. Its service manager retries, and then the others reboot. */
  async recoverTooEarly(): Promise<void> {
    const [machine, ...others] = this.#incidents.shuffled() as [Machine, ...Machine[]];
    await this.#incidents.runRecover(machine);
    this.#incidents.mayExit.add(machine);
    machine.mustNotServe = true;
    machine.lineage = new Lineage(this.#world.report);
    machine.enable();
    await this.#incidents.expectAdvice([machine], /To undo the recovery/);
    for (const other of others) other.disable();
    await this.#world.pause(REBOOT_MS);
    for (const other of others) other.enable();
    this.#empty(machine);
  }

  /** After a lost quorum, two survivors are each recovered, and start at about the same time. */
  async recoverTwice(): Promise<void> {
    const world = this.#world;
    const { all, survivors } = await this.#recoverTwo();
    for (const machine of survivors) this.#incidents.lost.add(machine);
    for (const machine of survivors) {
      machine.enable();
      await world.pause(world.draw.pick([0, 1, 2000]));
    }
    // A survivor that yields to the other at its first start never serves its own history.
    const served = new Set<Machine>();
    for (let waitedMs = 0; waitedMs < REBOOT_MS; waitedMs += 50) {
      for (const machine of survivors) if (this.#servesOwnRecovery(machine)) served.add(machine);
      await world.pause(50);
    }
    if (served.size > 1 && world.settings.loss === 0)
      world.report('two-clusters', 'both recovered survivors have served');
    await this.#expectOneCluster(all, survivors);
  }

  /** The same, but the survivors cannot reach each other until both have served, with or without clients. */
  async recoverApart(): Promise<void> {
    const [world, incidents] = [this.#world, this.#incidents];
    const { all, survivors } = await this.#recoverTwo();
    world.troubles.isolate(survivors[0]!, REBOOT_MS);
    for (const machine of survivors) {
      machine.hasClients = world.draw.chance(0.5);
      // Only a survivor without writes of its own may set its data aside.
      if (!machine.hasClients) incidents.lost.add(machine);
      machine.enable();
    }
    await world.pause(2 * REBOOT_MS);
    await this.#expectOneCluster(all, survivors);
    for (const machine of survivors) machine.hasClients = true;
  }

  async #recoverTwo(): Promise<{ all: Machine[]; survivors: Machine[] }> {
    const [world, incidents] = [this.#world, this.#incidents];
    const all = incidents.shuffled();
    const first = world.draw.pick(all);
    const survivors = [first, world.draw.pick(all.filter((one) => one !== first))];
    for (const machine of all) machine.disable();
    for (const machine of survivors) {
      await incidents.runRecover(machine);
      machine.lineage = new Lineage(world.report, incidents.lineage, incidents.replicated);
      this.#recovered.set(machine, machine.lineage);
      incidents.mayExit.add(machine);
    }
    return { all, survivors };
  }

  #servesOwnRecovery(machine: Machine): boolean {
    return machine.isServing && machine.lineage === this.#recovered.get(machine);
  }

  async #expectOneCluster(all: readonly Machine[], survivors: readonly Machine[]): Promise<void> {
    const world = this.#world;
    const winners = (): Machine[] => survivors.filter((one) => this.#servesOwnRecovery(one));
    await world.until('two-clusters', () =>
      winners().length === 1 ? undefined : `${winners().length} recovered survivors serve`,
    );
    const { node, lineage } = winners()[0]!;
    this.#incidents.lineage = lineage!;
    // Empty members look only for those in their --initial-cluster.
    if (!world.founders.has(node.name)) world.laterSeeds.set(node.name, [node.url]);
    for (const machine of all) {
      // Empty the machines that do not serve: a survivor with writes that the winner lacks is waiting for an operator.
      if (!machine.isServing) this.#empty(machine);
    }
  }

  /** Leaves all machines stopped, with a majority on disks that lack acknowledged writes. @returns the keys that they have */
  async #revertMajority(flags: Machine['flags']) {
    const all = this.#incidents.shuffled();
    const reverted = all.slice(0, (all.length >> 1) + 1);
    const keys = this.#incidents.replicated;
    for (const machine of all) {
      machine.disable();
      machine.flags = flags;
    }
    const images = [];
    for (const { node } of reverted) images.push(await copyImage(node.image(), node));
    for (const machine of all) machine.enable();
    await this.#world.healthy();
    await this.#stopWhenIdle(all);
    for (const [at, { node }] of reverted.entries()) node.mount(images[at]!);
    return { intact: all.slice(reverted.length), reverted, keys };
  }

  /** The writer pauses first, so that every store has every acknowledged write. */
  async #stopWhenIdle(machines: readonly Machine[]): Promise<void> {
    this.#world.isWriting = false;
    await this.#world.pause(3000);
    for (const machine of machines) machine.disable();
    this.#world.isWriting = true;
  }

  async #awaitWrites(count: number): Promise<void> {
    const { acknowledged } = this.#incidents.lineage;
    const target = acknowledged.length + count;
    await this.#world.until('liveness', () =>
      acknowledged.length >= target ? undefined : 'no write succeeds',
    );
  }

  #empty(machine: Machine): void {
    machine.disable();
    machine.node.wipe();
    machine.mustNotServe = false;
    this.#incidents.lost.add(machine);
    machine.enable();
  }
}
