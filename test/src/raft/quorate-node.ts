// Quorate's core as a node of these tests.
import { assert, seededRandom } from '@quorate/base';
import { ConfChange, EntryType } from '@quorate/proto';
import { Consensus } from '@quorate/raft';
import { ELECTION_TICKS, type Implementation, type Input } from './node.ts';

const TICK_MS = 100;

export const quorate: Implementation = {
  name: 'Quorate',
  start({ id, seed, preVote, maxAppendBytes, maxAppendsInFlight, ...stored }) {
    let nowMs = 0;
    const core = new Consensus({
      id,
      stored,
      nowMs,
      preVote,
      heartbeatMs: TICK_MS,
      electionTimeoutMs: ELECTION_TICKS * TICK_MS,
      random: seededRandom(seed),
      limits: { appendBytes: maxAppendBytes, windowAppends: maxAppendsInFlight },
    });
    return (inputs) => {
      nowMs += TICK_MS * inputs.filter(({ kind }) => kind === 'tick').length;
      core.beginTurn(nowMs);
      for (const input of inputs) give(core, input);
      const { write, wakeAtMs, ...output } = core.endTurn();
      assert(wakeAtMs > nowMs, 'a deadline has passed without effect');
      return {
        ...output,
        writes: write === undefined ? [] : [{ ...write, snapshot: write.snapshot?.metadata }],
      };
    };
  },
};

function give(core: Consensus, input: Input): unknown {
  switch (input.kind) {
    case 'tick':
      return core.heartbeat();
    case 'campaign':
      return core.campaign();
    case 'receive':
      return core.receive(input.message);
    case 'propose':
      return core.propose([{ type: EntryType.EntryNormal, data: input.data }]);
    case 'change':
      return core.propose([{ type: EntryType.EntryConfChange, data: ConfChange.encode(input.change) }]);
    case 'read':
      return core.read(input.context);
    case 'transfer':
      return core.handOver(input.id);
    case 'unreachable':
      return core.unreachable(input.id);
    case 'snapshotSent':
      return core.snapshotEnded(input.id, input.delivered ? 'delivered' : 'failed');
    case 'written':
      return core.written();
    case 'applied':
      return input.change === undefined
        ? core.applied(input.index)
        : core.appliedChange(input.index, input.change);
    case 'compact':
      return core.discardThrough(input.index);
  }
}
