// What a run with a witness adds to the world: it connects the witness to the checkers, and ends with a test of progress.
import { WitnessChecker } from './checkers/raft/witness.ts';
import { Draw } from './draw.ts';
import type { SimNode } from './sim-node.ts';
import { SimWitness } from './sim-witness.ts';
import type { World } from './world.ts';

export class PairRun {
  readonly witness: SimWitness;
  readonly #world: World;
  readonly #checker: WitnessChecker;

  constructor(world: World) {
    const { tree } = world.raft;
    const checker = new WitnessChecker(tree);
    const { onWritten } = tree;
    tree.onWritten = (entry) => {
      onWritten?.(entry);
      checker.written(entry);
    };
    this.#world = world;
    this.#checker = checker;
    this.witness = new SimWitness(world, {
      writing: (node, record, before) => {
        const process = world.raft.of(node);
        if (process === undefined) return;
        if (record.holder !== node.memberId) process.holdWhile(undefined);
        if (before !== undefined) checker.writing(process.view, before.record, record);
      },
      violated: (message) => world.report('witness', message),
      separate: (durationMs) => {
        const [one, other] = world.nodes;
        if (one !== undefined && other !== undefined)
          world.scheduler.after(durationMs, world.network.cutBetween(one.index, other.index));
      },
      written: (node, record) => {
        const process = world.raft.of(node);
        if (process === undefined || record.holder !== node.memberId) return;
        if (!process.view.isAlone) world.count('witness records taken');
        process.holdWhile(() => checker.current(process.view)?.id === record.id);
        const rival = world.nodes.find((other) => other !== node && world.raft.of(other)?.view.isAlone);
        if (rival !== undefined && process.view.isAlone)
          world.report('witness', `${node.name} and ${rival.name} both hold a current record`);
        if (process.view.changes.length > 0 && process.view.isAlone)
          world.count('witness records taken during a membership change');
      },
    });
  }

  started(node: SimNode): void {
    this.#checker.started(this.#world.raft.of(node)!.view);
  }

  /** Once the faults have stopped, a pair must become able to survive a failure, if its operator corrects the flags. */
  disorder(): string | undefined {
    const { nodes } = this.#world;
    const misconfigured = nodes.find((node) => this.witness.hasOtherFlags(node));
    if (misconfigured !== undefined) {
      misconfigured.stop();
      return `${misconfigured.name} has other flags`;
    }
    const expected = nodes.length === 2 ? 'protected' : 'not-a-pair';
    const odd = nodes.find((node) => node.member?.witnessStatus()?.state !== expected);
    if (odd !== undefined) return `${odd.name}: ${odd.member?.witnessStatus()?.text}`;
    return this.witness.isFree || nodes.length !== 2
      ? undefined
      : 'the record is missing, held, outdated or retired, and no member has noticed';
  }

  /** Stops one member of a pair for good. @returns the other, which must go on */
  loseOne(): SimNode | undefined {
    const world = this.#world;
    if (world.nodes.length !== 2) return undefined;
    const draw = new Draw(world.seed, 'last loss');
    const lost = draw.pick(world.nodes);
    world.trace('world', `${lost.name} fails for good`);
    world.retire(lost);
    if (draw.chance(0.5)) lost.kill();
    else lost.losePower();
    return world.nodes[0];
  }
}
