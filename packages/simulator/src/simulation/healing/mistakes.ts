// Incidents in which the disks are intact, and an operator's mistake tempts the automation to destroy data or a quorum.
import { copyImage } from './copy-image.ts';
import type { HealWorld } from './heal-world.ts';
import type { Incidents } from './incidents.ts';
import { Lineage } from './lineage.ts';
import type { Machine } from './machine.ts';

/** A slow reboot. */
const REBOOT_MS = 15_000;

export class Mistakes {
  readonly #world: HealWorld;
  readonly #incidents: Incidents;

  constructor(world: HealWorld, incidents: Incidents) {
    this.#world = world;
    this.#incidents = incidents;
  }

  /** A member's lost disk is replaced by a copy of another's, which restarts late. */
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

  /** A majority is reverted to snapshots, and boots after a member that has the later writes. */
  async revert(): Promise<void> {
    const { intact, reverted } = await this.#revertMajority();
    for (const machine of intact) machine.enable();
    await this.#world.pause(1000);
    for (const machine of reverted) machine.enable();
  }

  /** A majority is reverted, boots first and accepts writes, usually in the term that it had reached before. */
  async fork(): Promise<void> {
    const [world, incidents] = [this.#world, this.#incidents];
    const { intact, reverted, keys } = await this.#revertMajority();
    const earlier = incidents.lineage;
    incidents.lineage = new Lineage(world.report, earlier, keys);
    for (const machine of reverted) {
      machine.lineage = incidents.lineage;
      machine.enable();
    }
    const writes = (): number => incidents.lineage.acknowledged.length;
    await world.until('liveness', () =>
      writes() > earlier.acknowledged.length + 10 ? undefined : 'no write succeeds',
    );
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
    const [world, incidents] = [this.#world, this.#incidents];
    const all = incidents.shuffled();
    // Empty members look only for founders.
    const survivors = all.filter(({ name }) => world.founders.has(name)).slice(0, 2);
    if (survivors.length < 2) return;
    for (const machine of all) machine.disable();
    for (const machine of survivors) {
      await incidents.runRecover(machine);
      machine.lineage = new Lineage(world.report, incidents.lineage, incidents.replicated);
      incidents.lost.add(machine);
      incidents.mayExit.add(machine);
    }
    const own = survivors.map(({ lineage }) => lineage);
    for (const machine of survivors) {
      machine.enable();
      await world.pause(world.draw.pick([0, 1, 2000]));
    }
    const winners = (): Machine[] => survivors.filter((one, at) => one.isServing && one.lineage === own[at]);
    await world.until('liveness', () => (winners().length > 0 ? undefined : 'no survivor serves'));
    await world.pause(REBOOT_MS);
    if (winners().length > 1) world.report('two-clusters', 'both recovered survivors serve');
    incidents.lineage = winners()[0]!.lineage!;
    for (const machine of all) {
      // A survivor with more entries than the winner has stopped for a person.
      if (!machine.isServing) this.#empty(machine);
    }
  }

  /** Leaves all machines stopped, with a majority on disks that lack acknowledged writes. @returns the keys that they have */
  async #revertMajority() {
    const all = this.#incidents.shuffled();
    const reverted = all.slice(0, (all.length >> 1) + 1);
    const keys = this.#incidents.replicated;
    for (const machine of all) {
      machine.disable();
      // A fork is recognized by an entry, which must not have been compacted.
      machine.keepsLog = true;
    }
    const images = [];
    for (const { node } of reverted) images.push(await copyImage(node.image(), node));
    for (const machine of all) machine.enable();
    await this.#world.healthy();
    // The writer stops, so that no acknowledged write is on the reverted disks alone.
    this.#world.isWriting = false;
    await this.#world.pause(3000);
    for (const machine of all) machine.disable();
    this.#world.isWriting = true;
    for (const [at, { node }] of reverted.entries()) node.mount(images[at]!);
    return { intact: all.slice(reverted.length), reverted, keys };
  }

  #empty(machine: Machine): void {
    machine.disable();
    machine.node.wipe();
    machine.mustNotServe = false;
    this.#incidents.lost.add(machine);
    machine.enable();
  }
}
