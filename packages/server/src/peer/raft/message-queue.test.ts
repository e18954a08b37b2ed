import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Consensus, type Message, MessageType, newEntry, newMessage } from '@quorate/raft';
import { testCore } from '../../member/testing/test-core.ts';
import { STREAM_QUEUE_BYTES, STREAM_QUEUE_MESSAGES } from '../limits.ts';
import { MessageQueue } from './message-queue.ts';

/** The leader of two members, ahead of its follower by the given number of 1 MiB entries. */
function leaderAhead(by: number): { node: Consensus; send: () => Message[] } {
  const data = new Uint8Array(1024 * 1024);
  const entries = Array.from({ length: by }, (_, at) => ({ ...newEntry(0, data), term: 1, index: 2 + at }));
  const node = testCore({ voters: [1n, 2n], entries });
  const send = (): Message[] => {
    const { messages, write } = node.endTurn();
    if (write === undefined) return messages;
    node.written();
    return [...messages, ...send()];
  };
  node.campaign();
  send();
  node.receive({ ...newMessage(MessageType.MsgVoteResp, 1n), from: 2n, term: node.term });
  return { node, send };
}

test('the queue holds everything that Raft has in flight to a lagging follower', () => {
  const { node, send } = leaderAhead(200);
  const [probe] = send();
  assert.equal(probe?.type, MessageType.MsgApp);
  const answer = { ...newMessage(MessageType.MsgAppResp, 1n), from: 2n, term: node.term };
  node.receive({ ...answer, index: probe.index, reject: true, rejectHint: 1, logTerm: 1 });
  send();
  node.receive({ ...answer, index: 2 });
  const queue = new MessageQueue(STREAM_QUEUE_MESSAGES, STREAM_QUEUE_BYTES);
  const ahead = send();
  assert.ok(ahead.length > 10, 'it is fed, not probed');
  for (const message of ahead) assert.ok(queue.push(message), 'there is room');
});
