// Faults that the mixed cluster must catch. Each wraps a correct node, so it applies to any core.
import { type RaftMessage, RaftMessageType as Type } from '@quorate/proto';
import type { Input, Node, Start } from './node.ts';
import { quorate } from './quorate-node.ts';

interface Fault {
  readonly name: string;
  readonly caughtAs: RegExp;
  start(start: Start): Node;
}

function withInputs(alter: (input: Input) => Input | Input[]): Fault['start'] {
  return (start) => {
    const node = quorate.start(start);
    return (inputs) => node(inputs.flatMap(alter));
  };
}

function withSent(type: Type, alter: (message: RaftMessage) => Partial<RaftMessage>): Fault['start'] {
  return (start) => {
    const node = quorate.start(start);
    return async (inputs) => {
      const output = await node(inputs);
      return {
        ...output,
        messages: output.messages.map((sent) => (sent.type === type ? { ...sent, ...alter(sent) } : sent)),
      };
    };
  };
}

export const FAULTS: readonly Fault[] = [
  {
    name: 'forgets its vote at a restart',
    caughtAs: /vote changed within a term/,
    start: (start) => quorate.start({ ...start, hardState: { ...start.hardState, vote: 0n } }),
  },
  {
    name: 'acknowledges entries that it does not hold',
    caughtAs: /acknowledged before it was durable/,
    start: withSent(Type.MsgAppResp, () => ({ reject: false })),
  },
  {
    name: 'grants votes that it has not stored',
    caughtAs: /vote was sent before it was durable/,
    start: withSent(Type.MsgVoteResp, () => ({ reject: false })),
  },
  {
    name: 'wins elections with an outdated log',
    caughtAs: /two entries were committed|acknowledged before it was durable/,
    start: withSent(Type.MsgVote, ({ term }) => ({ logTerm: term })),
  },
  {
    name: 'sends too high a commit index in heartbeats',
    caughtAs: /heartbeat commits beyond/,
    start: withSent(Type.MsgHeartbeat, ({ commit }) => ({ commit: commit + 1 })),
  },
  {
    name: 'gives followers an outdated read index',
    caughtAs: /stale read/,
    start: withSent(Type.MsgReadIndexResp, ({ index }) => ({ index: index - 1 })),
  },
  {
    name: 'does not echo the context of a heartbeat',
    caughtAs: /did not confirm its read/,
    start: withSent(Type.MsgHeartbeatResp, () => ({ context: new Uint8Array() })),
  },
  {
    name: 'omits the context of a transfer',
    caughtAs: /did not take over/,
    start: withSent(Type.MsgVote, () => ({ context: new Uint8Array() })),
  },
  {
    name: 'ignores later membership changes',
    caughtAs: /committed without a quorum/,
    start: withInputs((input) =>
      input.kind === 'applied' && input.change !== undefined && input.index > 5
        ? { ...input, change: { ...input.change, nodeID: 0n } }
        : input,
    ),
  },
  {
    name: 'ignores snapshots',
    caughtAs: /did not converge/,
    start: withInputs((input) =>
      input.kind === 'receive' && input.message.type === Type.MsgSnap ? [] : input,
    ),
  },
];
