// Adapts Quorate's core to node.ts, driving it as the server does. No other file in this folder imports the core.
import { emptyBytes, seededRandom } from '@quorate/base';
import { isConfChangeEntry, isFromPeer, MemoryStorage, RawNode, type Ready } from '@quorate/raft';
import { ELECTION_TICKS, type Implementation, type Input, type Node, noOutput, type Start } from './node.ts';

export const quorate: Implementation = { name: 'Quorate', start: startNode };

function startNode(start: Start): Node {
  const storage = new MemoryStorage();
  if (start.snapshot.index > 0) storage.applySnapshot({ metadata: start.snapshot, data: emptyBytes });
  storage.append(start.entries);
  storage.setHardState(start.hardState);
  const core = new RawNode({
    id: start.id,
    electionTicks: ELECTION_TICKS,
    heartbeatTicks: 1,
    storage,
    random: seededRandom(start.seed),
    applied: start.snapshot.index,
    maxSizePerMessage: start.maxAppendBytes,
    maxCommittedSizePerReady: 1 << 20,
    maxInflightMessages: start.maxAppendsInFlight,
    checkQuorum: true,
    deferCommitNews: true,
    requesterConfirmsRead: true,
    preVote: start.preVote,
  });
  let output = noOutput();
  let { hardState } = start;
  let writing: Ready | undefined;
  let unappliedChanges = 0;

  function emit({ messages, readStates }: Pick<Ready, 'messages' | 'readStates'>): void {
    output.messages.push(...messages);
    output.reads.push(...readStates.map(({ index, requestContext }) => ({ index, context: requestContext })));
  }

  function finish(ready: Ready): void {
    writing = undefined;
    storage.append(ready.entries);
    emit(ready);
    output.committed.push(...ready.committedEntries);
    unappliedChanges = ready.committedEntries.filter(isConfChangeEntry).length;
    if (unappliedChanges === 0) core.advance();
  }

  function take(input: Input): unknown {
    switch (input.kind) {
      case 'tick':
        return core.tick();
      case 'campaign':
        return core.campaign();
      case 'receive':
        return isFromPeer(input.message, start.id) && core.step(input.message);
      case 'propose':
        return core.propose(input.data);
      case 'change':
        return core.proposeConfChange(input.change);
      case 'read':
        return core.readIndex(input.context);
      case 'transfer':
        return core.transferLeader(input.id);
      case 'unreachable':
        return core.reportUnreachable(input.id);
      case 'snapshotSent':
        return core.reportSnapshot(input.id, input.delivered ? 'finished' : 'failed');
      case 'written':
        return finish(writing as Ready);
      case 'applied':
        if (input.change === undefined) return;
        core.applyConfChange(input.change);
        return --unappliedChanges === 0 && core.advance();
      case 'compact':
        storage.createSnapshot(input.snapshot.index, input.snapshot.confState, emptyBytes);
        return storage.compact(input.index);
    }
  }

  return (inputs) => {
    output = noOutput();
    for (const input of inputs) take(input);
    for (;;) {
      if (core.hasCommitNews) core.announceCommit();
      const urgent = core.takeUrgent();
      if (urgent !== undefined) emit(urgent);
      if (writing !== undefined || unappliedChanges > 0 || !core.hasReady()) return output;
      const ready = core.ready();
      hardState = ready.hardState ?? hardState;
      if (ready.mustSync || ready.snapshot !== undefined || ready.committedEntries.some(isConfChangeEntry)) {
        writing = ready;
        output.writes.push({ hardState, snapshot: ready.snapshot?.metadata, entries: ready.entries });
      } else finish(ready);
    }
  };
}
