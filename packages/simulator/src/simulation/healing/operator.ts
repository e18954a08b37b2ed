// The incident `advice`: disks are lost while some members lag, and an operator does what `doctor` and the logs say. Where their
// words leave a choice, the operator makes the worst one.
import { chooseSurvivor, surveyMember } from '@quorate/server/internal';
import { readMemberLog } from '@quorate/storage';
import { keyOfRecord, op, range } from '../requests.ts';
import { runDoctor } from './doctor.ts';
import type { HealWorld } from './heal-world.ts';
import type { Incidents } from './incidents.ts';
import { Lineage } from './lineage.ts';
import type { Machine } from './machine.ts';

/** Matches the log message of a member that has applied writes which the recovery did not know of. */
export const KEEPS_NEWER_WRITES = /(has|may have) applied writes up to index \d+.* It keeps its data/;
/** Long enough for the members to notice what has happened, and to say so. */
const PATIENCE_MS = 10_000;
const LAG_MS = 4000;

const keysOf = ({ node }: Machine): string[] =>
  node.member?.range(range('key', 'kez')).kvs.map(keyOfRecord) ?? [];
const surveyOf = ({ node }: Machine) => surveyMember(node.disk, '/data');

export class Operator {
  readonly #world: HealWorld;
  readonly #incidents: Incidents;
  /** The acknowledged keys on each disk that is left. */
  readonly #held = new Map<Machine, string[]>();
  readonly #readsPeerPorts: boolean;

  constructor(world: HealWorld, incidents: Incidents) {
    this.#world = world;
    this.#incidents = incidents;
    this.#readsPeerPorts = world.draw.chance(0.5);
  }

  async run(): Promise<void> {
    const [world, incidents] = [this.#world, this.#incidents];
    const { draw } = world;
    const voters = incidents.shuffled();
    // A cluster with one voter always gets a learner, because nothing else would survive the loss of that voter.
    const learner = voters.length === 1 || draw.chance(0.5) ? await this.#addLearner(voters[0]!) : undefined;
    // Often wipe just enough voters to lose the quorum, because that leaves the most survivors to choose from.
    const any = draw.whole(1, voters.length - (learner === undefined ? 1 : 0));
    const wiped = voters.slice(0, draw.pick([any, (voters.length + 1) >> 1]));
    const survivors = [...voters.slice(wiped.length), ...(learner === undefined ? [] : [learner])];
    const formerIds = wiped.map(({ node }) => node.memberId);
    const keepsQuorum = 2 * wiped.length < voters.length;
    const newest = draw.pick(survivors);
    await this.#loseDisks(wiped, survivors, keepsQuorum ? [] : survivors.filter((one) => one !== newest));
    if (!keepsQuorum) await this.#recover(wiped, survivors);
    else if (learner !== undefined) await this.#makePlace(wiped, formerIds, learner, survivors[0]!);
    await world.healthy();
    const members = world.machines.filter(({ isEnabled }) => isEnabled);
    if (members.length < voters.length) world.report('advice', 'the cluster has not regained its size');
    const kept = new Set(keysOf(members[0]!));
    for (const [machine, keys] of this.#held) {
      const lost = keys.find((key) => !kept.has(key));
      if (lost !== undefined && !machine.warnings.some((text) => KEEPS_NEWER_WRITES.test(text)))
        world.report(
          'acknowledged-lost',
          `${machine.name} had ${lost}, and gave it up without waiting for the operator`,
        );
    }
  }

  /** A read replica, added and started in etcd's way. */
  async #addLearner(via: Machine): Promise<Machine> {
    const learner = this.#world.machines.find(({ isEnabled }) => !isEnabled)!;
    const isListed = (): boolean =>
      via.node.member?.membership.members().some((one) => one.isLearner) === true;
    await this.#repeat(via, op('memberAdd', { peerURLs: [learner.url], isLearner: true }), isListed);
    Object.assign(learner, { wasAdded: true, hasClients: false });
    this.#incidents.lost.add(learner);
    learner.enable();
    await this.#world.until('liveness', () => (learner.isServing ? undefined : 'the learner does not serve'));
    this.#world.count('standing learners');
    return learner;
  }

  /** @param stale the survivors that are cut off first */
  async #loseDisks(
    wiped: readonly Machine[],
    survivors: readonly Machine[],
    stale: readonly Machine[],
  ): Promise<void> {
    const [world, { lineage, lost, replicated }] = [this.#world, this.#incidents];
    for (const machine of stale) world.troubles.isolate(machine, LAG_MS + PATIENCE_MS);
    await world.pause(LAG_MS);
    for (const machine of wiped) {
      machine.disable();
      machine.node.wipe();
      lost.add(machine);
    }
    await world.pause(PATIENCE_MS);
    for (const machine of survivors) {
      const { disk } = machine.node;
      const { entries } = readMemberLog(disk, machine.paths.walDir, machine.paths.snapDir, {
        ignoresTornTail: true,
      }).contents;
      const logged = entries.flatMap(({ data }) => /key\d+/.exec(Buffer.from(data).toString('latin1')) ?? []);
      const found = new Set([...replicated, ...keysOf(machine), ...logged]);
      this.#held.set(
        machine,
        lineage.acknowledged.filter((key) => found.has(key)),
      );
      machine.warnings.length = 0;
      // Sometimes restart the survivor. Without a quorum it keeps its client port closed, so `doctor` cannot see its log.
      if (stale.length > 0 && world.draw.chance(0.25)) machine.kill();
    }
    for (const machine of wiped) machine.enable();
  }

  async #makePlace(
    wiped: readonly Machine[],
    formerIds: readonly bigint[],
    learner: Machine,
    via: Machine,
  ): Promise<void> {
    const world = this.#world;
    const cure = /--max-learners.*promote.*remove/;
    await this.#incidents.expectAdvice(wiped, cure);
    if (formerIds.some((id) => via.node.member?.membership.isRemoved(id)))
      world.report('removed-by-mistake', 'a voter has given up its place, but cannot become a learner');
    await world.until('advice', () =>
      cure.test(this.#doctor()) ? undefined : `doctor does not say ${cure}`,
    );
    const id = learner.node.memberId;
    const kind = world.draw.pick(['memberPromote', 'memberRemove'] as const);
    world.count(`places made by ${kind}`);
    if (kind === 'memberRemove') learner.disable();
    const isDone = (): boolean =>
      via.node.member?.membership.members().every((one) => one.id !== id || !one.isLearner) === true;
    await this.#repeat(via, op(kind, { id }), isDone);
  }

  async #recover(wiped: readonly Machine[], survivors: readonly Machine[]): Promise<void> {
    const world = this.#world;
    const newest = this.#byLog(survivors).at(-1)!;
    // Sometimes the newest survivor's host is down for so long that the operator considers its disk lost.
    const late = survivors.length > 1 && world.draw.chance(0.5) ? newest : undefined;
    late?.disable();
    const present = survivors.filter((one) => one !== late);
    await world.pause(PATIENCE_MS);
    const words = (): string => this.#doctor() || wiped.map(({ lastWords }) => lastWords).join('\n');
    await world.until('advice', () =>
      /etcdutl recover/.test(words()) ? undefined : 'nothing says how to recover',
    );
    const advice = words();
    world.trace('operator', advice);
    for (const machine of present) machine.disable();
    const chosen = this.#worstAllowed(advice, present);
    const better = present.find((one) => surveyOf(one).committedIndex > surveyOf(chosen).lastIndex);
    if (better !== undefined)
      world.report('advice', `it allows recovering ${chosen.name}, but ${better.name} has applied more`);
    const earlier = this.#incidents.lineage;
    await this.#recoverOn(chosen, earlier, [...wiped, ...present]);
    if (late === undefined) return;
    await world.healthy();
    // Sometimes wipe the recovered member too, so that only the members that joined it can report which writes the recovery knew of.
    if (wiped.length + present.length > 2 && world.draw.chance(0.5)) {
      chosen.kill();
      chosen.node.wipe();
      this.#incidents.lost.add(chosen);
      await world.healthy();
    }
    await this.#bringBack(late, earlier, [...wiped, ...present]);
  }

  async #bringBack(late: Machine, earlier: Lineage, others: readonly Machine[]): Promise<void> {
    const world = this.#world;
    this.#incidents.lost.add(late);
    this.#incidents.givesUpWrites = false;
    late.enable();
    await world.until('liveness', () =>
      late.isServing || KEEPS_NEWER_WRITES.test(late.lastWords)
        ? undefined
        : `${late.name} neither joins nor says why`,
    );
    this.#incidents.givesUpWrites = true;
    if (late.isServing) return;
    world.count('survivors that kept newer writes');
    if (world.draw.chance(0.5)) return this.#incidents.giveUpWrites(late);
    world.count('second recoveries');
    for (const machine of others) {
      machine.disable();
      machine.node.wipe();
    }
    await this.#recoverOn(late, earlier, others);
  }

  #worstAllowed(advice: string, survivors: readonly Machine[]): Machine {
    const named = survivors.find(({ name }) =>
      new RegExp(`recover on the data directory of ${name}\\b`).test(advice),
    );
    if (named !== undefined) return named;
    if (!/--data-dir for each/.test(advice)) return this.#byLog(survivors)[0]!;
    const surveys = survivors.map(surveyOf);
    return survivors[surveys.indexOf(chooseSurvivor(surveys))]!;
  }

  async #recoverOn(machine: Machine, parent: Lineage, others: readonly Machine[]): Promise<void> {
    const [world, incidents] = [this.#world, this.#incidents];
    await incidents.runRecover(machine);
    incidents.lineage = machine.lineage = new Lineage(world.report, parent, this.#held.get(machine));
    world.laterSeeds.set(machine.name, [machine.url]);
    machine.hasClients = true;
    machine.enable();
    await world.until('liveness', () =>
      machine.isServing ? undefined : `${machine.name}: ${machine.lastWords}`,
    );
    for (const other of others.filter((one) => one !== machine)) {
      incidents.lost.add(other);
      other.enable();
    }
  }

  /** The stalest first. */
  #byLog(machines: readonly Machine[]): Machine[] {
    return machines.toSorted((a, b) => this.#held.get(a)!.length - this.#held.get(b)!.length);
  }

  /** Empty if no member serves, so that there is no member list. */
  #doctor(): string {
    const { machines } = this.#world;
    return machines.some(({ isServing }) => isServing) ? runDoctor(machines, this.#readsPeerPorts) : '';
  }

  async #repeat({ node }: Machine, change: ReturnType<typeof op>, isDone: () => boolean): Promise<void> {
    await this.#world.until('liveness', () => {
      if (isDone()) return undefined;
      this.#world.onNode(node, () =>
        node.member?.propose(change, { cancelled: false, done() {}, failed() {} }),
      );
      return `${change.kind} does not succeed`;
    });
  }
}
