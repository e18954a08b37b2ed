// What happens to the disks, what the operator does about it, and what --self-heal may do in response. Each incident begins
// with a healthy cluster, and must end with one that holds every acknowledged write.
import { hex64 } from '@quorate/base';
import type { MemberOrigin, RosterChange } from '@quorate/server/internal';
import { addressOf } from '../addresses.ts';
import { op } from '../requests.ts';
import type { Incident } from '../settings.ts';
import type { DiskImage } from '../sim-node.ts';
import type { HealWorld } from './heal-world.ts';
import { Lineage } from './lineage.ts';
import type { Machine } from './machine.ts';
import { Mistakes } from './mistakes.ts';
import { KEEPS_NEWER_WRITES, Operator } from './operator.ts';
import { lastSegmentOf } from './wal-tail.ts';

const ALL: readonly Incident[] = [
  ...(['wipe', 'wipe', 'damage', 'scale', 'revive', 'revive'] as const),
  ...(['recover', 'recover', 'overrule', 'restore', 'refound'] as const),
  ...(['copy', 'namesake', 'revert', 'fork', 'recoverTooEarly', 'recoverTwice'] as const),
  ...(['copyElsewhere', 'lateFork', 'recoverApart', 'tornTail', 'soleLostTail', 'noRoom', 'move'] as const),
];
const INCIDENTS_PER_RUN = 5;
const TROUBLE_MS = 8000;
/** How long to wait for a forbidden action of a member to show, if it is going to happen. */
const STALEMATE_MS = 7000;

/** A disk that was taken out of a machine. */
interface OldDisk {
  readonly machine: Machine;
  readonly image: DiskImage;
  readonly lineage: Lineage;
  readonly keys: readonly string[];
}

export class Incidents {
  /** The log that the operator wants to continue. */
  lineage: Lineage;
  archiveHoldsData = false;
  /** Whether the operator keeps the recovered cluster, and gives up the writes, when a member reports that it has newer ones. */
  givesUpWrites = true;
  readonly #world: HealWorld;
  readonly #oldDisks: OldDisk[] = [];
  /** The machines that may take a new member identity, and those that may exit. Either is a violation on any other machine. */
  readonly lost = new Set<Machine>();
  readonly mayExit = new Set<Machine>();
  #mayFound = true;
  /** The keys that every member had when the cluster was last healthy. */
  replicated: readonly string[] = [];

  constructor(world: HealWorld) {
    this.#world = world;
    this.lineage = new Lineage(world.report);
  }

  async run(): Promise<void> {
    const { draw, settings } = this.#world;
    const mistakes = new Mistakes(this.#world, this);
    await this.#found();
    const drawn = Array.from({ length: INCIDENTS_PER_RUN }, () => draw.pick(ALL));
    for (const incident of settings.incidents.length > 0 ? settings.incidents : drawn) {
      // Grow a cluster of one first, because its member has no peer to heal from.
      if (this.#enabled().length === 1 && incident !== 'soleLostTail' && incident !== 'advice')
        await this.scale().then(() => this.#healed());
      this.#world.trace('operator', incident);
      this.#world.count(`incident ${incident}`);
      await (incident in mistakes
        ? mistakes[incident as keyof Mistakes]()
        : this[incident as Exclude<Incident, keyof Mistakes>]());
      await this.#healed();
    }
  }

  // ------------------------------------------------------------------------------------------------------ checks

  /** A process is about to start a member with a new identity. @returns the log that it will belong to */
  identified(machine: Machine, { memberId, founding }: NonNullable<MemberOrigin['identity']>): Lineage {
    const { report, addedTo } = this.#world;
    const { name } = machine.node;
    const lineage = (founding === undefined && addedTo.get(memberId)) || this.lineage;
    if (lineage.promised.has(memberId))
      report('identity-reused', `${name} starts empty as ${hex64(memberId)}, which has voted`);
    if (founding !== undefined && !this.#mayFound)
      report('refounded', `${name} founds a cluster, but one exists`);
    if (!this.lost.has(machine))
      report('needless-replacement', `${name} takes a new identity, but its data was usable`);
    return lineage;
  }

  changing(machine: Machine, change: RosterChange): void {
    const { node } = machine;
    this.#world.count(`requests to ${change.kind}`);
    if (change.kind !== 'addLearner' && this.#world.nodeOf(change.id) !== node)
      this.#world.report(
        'removed-by-mistake',
        `${node.name} asks to ${change.kind} another machine's member`,
      );
    this.#world.troubles.stepped(machine);
  }

  exited(machine: Machine): void {
    if (!this.mayExit.has(machine))
      this.#world.report('unexpected-end', `${machine.node.name}: ${machine.lastWords}`);
  }

  /** A process has logged why it waits. */
  waits(machine: Machine): void {
    const isHeldBack = (): boolean => machine.isRunning && KEEPS_NEWER_WRITES.test(machine.lastWords);
    if (!this.givesUpWrites || !isHeldBack()) return;
    if (machine.lineage === this.lineage)
      this.#world.report('advice', `${machine.node.name} waits, but its data is of the current log`);
    this.#world.after(1000, () => isHeldBack() && this.giveUpWrites(machine));
  }

  /** Runs the command that a member's log suggests for giving up the writes. */
  giveUpWrites(machine: Machine): void {
    const [, from, to] = /run "mv (\S+) (\S+)"/.exec(machine.lastWords)!;
    const { disk } = machine.node;
    machine.disable();
    disk.rename(from!, to!);
    disk.syncDirectory('/data');
    machine.lastWords = '';
    machine.enable();
  }

  async #healed(): Promise<void> {
    await this.#world.pause(this.#world.troubles.remainingMs);
    this.replicated = await this.#world.healthy();
    this.lost.clear();
    this.mayExit.clear();
    for (const machine of this.#world.machines) machine.flags = {};
    this.#world.laterSeeds.clear();
    this.#mayFound = false;
    this.archiveHoldsData = true;
  }

  /** Waits, and expects that each of the machines has told the operator what to do. */
  async expectAdvice(machines: readonly Machine[], advice: RegExp): Promise<void> {
    await this.#world.pause(STALEMATE_MS);
    for (const machine of machines)
      await this.#world.until('advice', () =>
        advice.test(machine.lastWords) ? undefined : `${machine.node.name} does not say ${advice}`,
      );
  }

  // --------------------------------------------------------------------------------------------------- incidents

  /** Founds the cluster, with either crashes or a wiped disk. Both together could cost the new cluster its quorum. */
  async #found(): Promise<void> {
    const { draw, troubles, founders, machines } = this.#world;
    const all = machines.filter((machine) => machine.isEnabled || founders.has(machine.node.name));
    this.#mayFound = true;
    this.archiveHoldsData = false;
    const hasTroubles = draw.chance(0.5);
    if (hasTroubles) troubles.last(TROUBLE_MS);
    for (const machine of all) {
      this.lost.add(machine);
      machine.enable();
      await this.#world.pause(draw.exponential(300));
    }
    if (!hasTroubles && founders.size > 1) {
      await this.#world.pause(draw.between(1000, 2500));
      const machine = draw.pick(all);
      machine.kill();
      machine.node.wipe();
    }
    await this.#healed();
  }

  /** A minority loses its disks, and may be cut off from the others when it starts. */
  async wipe(): Promise<void> {
    const { draw, troubles } = this.#world;
    for (const machine of this.#minority()) {
      this.#takeDisk(machine);
      if (troubles.remainingMs > 0 && draw.chance(0.4)) troubles.isolate(machine, STALEMATE_MS);
    }
  }

  async damage(): Promise<void> {
    const machines = this.#minority();
    for (const machine of machines) this.#damageWal(machine);
    await this.#expectSetAside(machines);
  }

  /** A WAL is damaged on a disk that cannot hold a second copy until the operator enlarges it. */
  async noRoom(): Promise<void> {
    const machine = this.shuffled().at(-1)!;
    const { disk, memberId, name } = machine.node;
    this.#damageWal(machine);
    const space = disk.space.bind(disk);
    disk.space = (path) => ({ ...space(path), freeBytes: 2 ** 20 });
    this.mayExit.add(machine);
    await this.expectAdvice([machine], /no room to keep \/data\/member/);
    if (this.#enabled().some(({ node }) => node.member?.membership.isRemoved(memberId)))
      this.#world.report(
        'removed-by-mistake',
        `${name} has given up its place, but has no room to take a new one`,
      );
    disk.space = space;
    await this.#expectSetAside([machine]);
  }

  /** A machine gets another address, and later returns to its first one, which is still in the others' --initial-cluster. */
  async move(): Promise<void> {
    const [witness, machine] = this.shuffled() as [Machine, Machine];
    const { node } = machine;
    for (const url of [addressOf(node.index, 1), node.url]) {
      const { memberId } = node;
      machine.kill();
      machine.url = url;
      await this.#world.until('liveness', () =>
        witness.node.member?.membership.member(memberId)?.peerURLs[0] === url
          ? undefined
          : `${node.name} is not listed at ${url}`,
      );
      await this.#world.healthy();
    }
  }

  /** Grows to five members, or stops those that --initial-cluster omits and removes them. They return on their old data. */
  async scale(): Promise<void> {
    const { machines, troubles, founders } = this.#world;
    const spare = machines.filter(({ isEnabled }) => !isEnabled).slice(0, 2);
    if (spare.length > 0) {
      troubles.last(TROUBLE_MS);
      for (const machine of spare) {
        this.lost.add(machine);
        // Wipe a machine whose data belongs to an abandoned log, because `revive` covers that case.
        if (machine.lineage !== undefined && !this.lineage.continues(machine.lineage)) machine.node.wipe();
        machine.enable();
      }
      return;
    }
    for (const machine of machines.slice(Math.max(3, founders.size))) {
      const id = machine.node.memberId;
      machine.disable();
      const { node } = machines[0]!;
      while (node.member?.membership.isRemoved(id) !== true) {
        node.member?.propose(op('memberRemove', { id }), { cancelled: false, done() {}, failed() {} });
        await this.#world.pause(500);
      }
    }
  }

  /** A machine boots from one of its earlier disks. */
  async revive(): Promise<void> {
    const { draw } = this.#world;
    const candidates = this.#oldDisks.filter(({ machine }) => machine.isEnabled && this.#hasSeeds(machine));
    if (candidates.length === 0) return this.wipe();
    const old = draw.pick(candidates);
    const { machine } = old;
    this.#mount(old);
    if (this.lineage.continues(old.lineage)) {
      this.#world.troubles.last(TROUBLE_MS);
      return this.#expectSetAside([machine]);
    }
    this.#world.count('unrelated disks');
    this.lost.delete(machine);
    this.mayExit.add(machine);
    await this.expectAdvice([machine], /leaves it alone|data is unchanged|founded its cluster again/);
    machine.kill();
    machine.node.wipe();
    this.lost.add(machine);
  }

  /** A majority loses its disks. */
  async recover(): Promise<void> {
    const [survivor, ...others] = this.shuffled();
    const wiped = others.slice(0, this.#world.draw.whole((others.length >> 1) + 1, others.length));
    for (const machine of wiped) this.#takeDisk(machine);
    await this.expectAdvice(
      wiped.filter((one) => this.#hasSeeds(one)),
      /etcdutl recover/,
    );
    await this.#recoverOn(survivor!, this.lineage, this.replicated);
  }

  /** An operator follows the advice of doctor and the logs; see `Operator`. */
  advice(): Promise<void> {
    return new Operator(this.#world, this).run();
  }

  /** One member is recovered although the others are alive and have a quorum. It cannot reach them at its first start. */
  async overrule(): Promise<void> {
    await this.#recoverOn(this.shuffled()[0]!, this.lineage, this.replicated);
  }

  /** Every disk is lost, and the archive is not. An earlier disk stands in for what a restore writes. */
  async restore(): Promise<void> {
    const all = this.#enabled();
    for (const machine of all) {
      this.#takeDisk(machine);
      this.mayExit.add(machine);
    }
    await this.expectAdvice(all.slice(0, 1), /archive restore|does not respond/);
    const backups = this.#oldDisks.filter(({ machine }) => this.#world.founders.has(machine.node.name));
    const backup = this.#world.draw.pick(backups);
    this.#mount(backup);
    await this.#recoverOn(backup.machine, backup.lineage, backup.keys);
  }

  /** Every disk is lost, and so is the archive. */
  async refound(): Promise<void> {
    for (const machine of this.#enabled()) this.#takeDisk(machine);
    this.lineage = new Lineage(this.#world.report);
    await this.#found();
  }

  // ------------------------------------------------------------------------------------------------------- steps

  /** Stops the machine and runs `etcdutl recover` on it, perhaps twice because the power fails. */
  async runRecover(machine: Machine): Promise<void> {
    const { node } = machine;
    const world = this.#world;
    machine.disable();
    const { disk, clock } = node;
    if (world.draw.chance(0.5)) {
      disk.crashAt = disk.operations + world.draw.whole(1, 80);
      machine.recover().catch(() => {});
      await world.pause(1000);
      if (disk.crashed) world.count('crashes in recover');
      clock.kill();
      disk.reboot('random');
      disk.crashAt = 0;
    }
    await machine.recover();
  }

  async #recoverOn(machine: Machine, parent: Lineage, keys: readonly string[]): Promise<void> {
    const world = this.#world;
    await this.runRecover(machine);
    this.lineage = machine.lineage = new Lineage(world.report, parent, keys);
    for (const other of this.#enabled()) this.lost.add(other);
    this.lost.delete(machine);
    // Isolate the recovered member, or it would refuse to start on seeing a running member that has applied more.
    world.troubles.isolate(machine, STALEMATE_MS);
    machine.enable();
    await world.pause(STALEMATE_MS);
    if (world.founders.size > 1) world.troubles.last(TROUBLE_MS);
  }

  async #expectSetAside(machines: readonly Machine[]): Promise<void> {
    await this.#healed();
    for (const { node } of machines) {
      const kept = node.disk.list('/data').filter((name) => name.startsWith('member.set-aside-'));
      if (!kept.some((name) => node.disk.stat(`/data/${name}/wal`) !== undefined))
        this.#world.report('data-deleted', `${node.name} has not kept its old data`);
    }
  }

  /** Picks a minority as the victims of an incident, and starts random crashes and partitions. */
  #minority(): Machine[] {
    const { draw, troubles } = this.#world;
    const machines = this.#enabled();
    const victims: Machine[] = [];
    for (let left = Math.min(draw.whole(1, 2), (machines.length - 1) >> 1); left > 0; left--)
      victims.push(draw.pick(machines.filter((one) => !victims.includes(one))));
    // No crashes or partitions if a victim's --initial-cluster names only itself, because it then depends on its peers dialing it.
    if (victims.every((one) => this.#hasSeeds(one))) troubles.last(TROUBLE_MS);
    return victims;
  }

  #damageWal(machine: Machine): void {
    const { disk } = machine.node;
    machine.kill();
    machine.lastWords = '';
    this.lost.add(machine);
    disk.reboot('keep-all');
    // Corrupt the metadata record, because no start can mistake damage there for a torn write.
    disk.rot(lastSegmentOf(machine), 40, 0x10);
  }

  #takeDisk(machine: Machine): void {
    machine.kill();
    this.#oldDisks.push({
      machine,
      image: machine.node.image(),
      lineage: this.lineage,
      keys: this.replicated,
    });
    machine.node.wipe();
    machine.lastWords = '';
    this.lost.add(machine);
  }

  #mount(old: OldDisk): void {
    const { machine } = old;
    this.#oldDisks.splice(this.#oldDisks.indexOf(old), 1);
    machine.kill();
    machine.node.mount(old.image);
    machine.lineage = old.lineage;
    machine.lastWords = '';
    this.lost.add(machine);
  }

  #hasSeeds({ node }: Machine): boolean {
    return [...this.#world.founders.keys()].some((name) => name !== node.name);
  }

  #enabled(): Machine[] {
    return this.#world.machines.filter(({ isEnabled }) => isEnabled);
  }

  /** The machines in service, in random order. The first is a founding member, because the others look only for those. */
  shuffled(): Machine[] {
    const { draw, founders, machines } = this.#world;
    const first = machines[draw.whole(0, founders.size - 1)]!;
    const others = this.#enabled().filter((one) => one !== first);
    return [first, ...(draw.chance(0.5) ? others : others.reverse())];
  }
}
