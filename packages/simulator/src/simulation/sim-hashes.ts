// A member's request for a peer's hash, over the simulated network.
import type { HashAnswer } from '@quorate/server/internal';
import { MvccError, MvccErrorKind } from '@quorate/storage';
import { machineAt } from './addresses.ts';
import type { InquirerWorld } from './sim-inquirer.ts';
import type { SimNode } from './sim-node.ts';

/** The message type for anything that is not a Raft message. */
const QUESTION = -1;
const ANSWER_TIMEOUT_MS = 3000;

export function askHash(
  world: InquirerWorld,
  node: SimNode,
  url: string,
  revision: number,
): Promise<HashAnswer> {
  const { network } = world;
  const { life } = node;
  return new Promise((resolve) => {
    const answered = (answer: HashAnswer): void => {
      if (node.life === life) resolve(answer);
    };
    node.clock.setTimer(ANSWER_TIMEOUT_MS, () => answered({ kind: 'failed', error: 'timeout' }));
    const index = machineAt(url);
    const target = index === undefined ? undefined : world.machine(index);
    if (target === undefined) return answered({ kind: 'failed', error: 'nobody there' });
    network.carry(node.index, target.index, node.clock.worldMs, QUESTION, () => {
      world.onNode(target, () => {
        const targetLife = target.life;
        void hashAt(target, revision, url).then((answer) => {
          if (target.life !== targetLife || target.disk.crashed) return;
          network.carry(target.index, node.index, target.clock.worldMs, QUESTION, () => {
            world.onNode(node, () => answered(answer));
          });
        });
      });
    });
  });
}

async function hashAt({ member }: SimNode, revision: number, url: string): Promise<HashAnswer> {
  if (member === undefined) return { kind: 'failed', error: 'not up' };
  try {
    const { hash, compactRevision, currentRevision } = await member.kv.hashByRevision(revision);
    const found = { hash, compactRevision, revision: currentRevision };
    return { kind: 'hash', url, found, responder: member.receiver.report() };
  } catch (error) {
    if (error instanceof MvccError && error.kind === MvccErrorKind.compacted) return { kind: 'compacted' };
    if (error instanceof MvccError && error.kind === MvccErrorKind.futureRevision) return { kind: 'future' };
    return { kind: 'failed', error: String(error) };
  }
}
