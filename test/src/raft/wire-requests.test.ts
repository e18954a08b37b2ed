// Proposals, reads, membership changes and invalid messages on the wire. probe.ts describes the node's initial state.
import assert from 'node:assert/strict';
import {
  ConfChange,
  ConfChangeType,
  EntryType,
  type MessageInit,
  type RaftMessage,
  RaftMessageType as Type,
} from '@quorate/proto';
import { fact, goFact, quorateFact } from './facts.ts';
import { ELECTION_TICKS } from './node.ts';
import { sent, silent } from './probe.ts';

const data = Buffer.from('payload');
const entries = [{ data }];
const addition = ConfChange.create({ type: ConfChangeType.ConfChangeAddNode, nodeID: 4n });
const additionEntry = { type: EntryType.EntryConfChange, data: ConfChange.encode(addition) };

fact('proposals and reads are forwarded without a term, and keep their first sender', async (node) => {
  await node.follow();
  for (const [type, input] of [
    [Type.MsgProp, { kind: 'propose', data }],
    [Type.MsgReadIndex, { kind: 'read', context: data }],
  ] as const) {
    const message = sent(await node.give(input), type, { from: 1n, term: 0 });
    assert.deepEqual(
      message.entries.map((entry) => entry.data),
      [data],
    );
    sent(await node.receive(type, { from: 3n, term: 0, entries }), type, { from: 3n, term: 0 });
  }
});

fact("a read waits for the term's first commit, and for a quorum that echoes the context", async (node) => {
  await node.elect();
  assert.deepEqual((await node.give({ kind: 'read', context: data })).reads, []);
  assert.deepEqual((await node.receive(Type.MsgAppResp, { index: 15 })).reads, []);
  const { context } = sent(await node.tick(), Type.MsgHeartbeat);
  assert.deepEqual((await node.receive(Type.MsgHeartbeatResp)).reads, []);
  assert.deepEqual((await node.receive(Type.MsgHeartbeatResp, { context })).reads, [
    { index: 15, context: data },
  ]);
});

fact('a response to an earlier round does not confirm a read with the same context', async (node) => {
  await node.lead();
  const { context } = sent(await node.give({ kind: 'read', context: data }), Type.MsgHeartbeat);
  await node.receive(Type.MsgHeartbeatResp, { context });
  await node.give({ kind: 'read', context: data });
  assert.deepEqual((await node.receive(Type.MsgHeartbeatResp, { from: 3n, context })).reads, []);
});

fact(
  "a learner's read is served, but its own response does not confirm it",
  async (node) => {
    await node.lead();
    const { context } = sent(
      await node.receive(Type.MsgReadIndex, { from: 4n, term: 0, entries }),
      Type.MsgHeartbeat,
    );
    silent(await node.receive(Type.MsgHeartbeatResp, { from: 4n, context }), Type.MsgReadIndexResp);
    const response = sent(await node.receive(Type.MsgHeartbeatResp, { context }), Type.MsgReadIndexResp, {
      to: 4n,
      term: 6,
      index: 15,
    });
    assert.deepEqual(response.entries[0]?.data, data);
  },
  { learners: [4n] },
);

fact('a follower drops a read response of an earlier term', async (node) => {
  await node.follow();
  await node.give({ kind: 'read', context: data });
  assert.deepEqual((await node.receive(Type.MsgReadIndexResp, { term: 4, index: 12, entries })).reads, []);
  const { reads, committed } = await node.receive(Type.MsgReadIndexResp, { index: 12, entries });
  assert.deepEqual([reads, committed], [[{ index: 12, context: data }], []]);
});

quorateFact('a leader and the requesting voter confirm a read if they are a quorum', async (node) => {
  await node.lead();
  sent(await node.receive(Type.MsgReadIndex, { term: 0, entries }), Type.MsgReadIndexResp, {
    term: 6,
    index: 15,
  });
});

quorateFact(
  'a leader that has removed itself serves no read for the last voter',
  async (node) => {
    await node.lead();
    await node.give({
      kind: 'change',
      change: ConfChange.create({ type: ConfChangeType.ConfChangeRemoveNode, nodeID: 1n }),
    });
    sent(await node.receive(Type.MsgAppResp, { index: 16 }), Type.MsgApp, { commit: 16 });
    assert.deepEqual((await node.give({ kind: 'read', context: data })).reads, []);
  },
  { voters: [1n, 2n] },
);

fact('a membership change takes effect when it is applied', async (node) => {
  await node.lead();
  node.isApplyPaused = true;
  await node.give({ kind: 'change', change: addition }, { kind: 'propose', data });
  // Two of three voters commit the change and the entry after it. Two of four commit nothing.
  assert.equal((await node.receive(Type.MsgAppResp, { index: 17 })).committed.length, 2);
  node.isApplyPaused = false;
  sent(await node.tick(2), Type.MsgHeartbeat, { to: 4n });
  await node.give({ kind: 'propose', data });
  assert.deepEqual((await node.receive(Type.MsgAppResp, { index: 18 })).committed, []);
  assert.equal((await node.receive(Type.MsgAppResp, { from: 3n, index: 18 })).committed.length, 1);
});

goFact('a second pending change becomes an empty entry', async (node) => {
  await node.lead();
  await node.receive(Type.MsgProp, { term: 0, entries: [additionEntry, additionEntry] });
  assert.deepEqual(
    node.disk
      .read()
      .entries.slice(-2)
      .map((entry) => [entry.type, entry.data.length > 0]),
    [
      [EntryType.EntryConfChange, true],
      [EntryType.EntryNormal, false],
    ],
  );
});

fact('a node does not campaign while a committed change is unapplied', async (node) => {
  node.isApplyPaused = true;
  await node.receive(Type.MsgApp, {
    index: 14,
    logTerm: 4,
    entries: [{ ...additionEntry, index: 15, term: 5 }],
    commit: 15,
  });
  silent(await node.tick(5 * ELECTION_TICKS));
  node.isApplyPaused = false;
  sent(await node.tick(2 * ELECTION_TICKS), Type.MsgVote, { to: 4n, term: 6 });
});

const CRASHES: [
  name: string,
  role: 'follow' | 'lead',
  type: Type,
  fields: MessageInit<RaftMessage>,
  panic: RegExp,
][] = [
  ['a heartbeat that commits beyond the log', 'follow', Type.MsgHeartbeat, { commit: 15 }, /out of range/],
  [
    'an append with misnumbered entries',
    'follow',
    Type.MsgApp,
    { index: 14, logTerm: 4, entries: [{ index: 19, term: 5 }] },
    /out of range/,
  ],
  ['a proposal with a term', 'follow', Type.MsgProp, { from: 3n, entries }, /term should not be set/],
  ['a read with a term', 'follow', Type.MsgReadIndex, { from: 3n, entries }, /term should not be set/],
  [
    'a transfer that is sent to a follower',
    'follow',
    Type.MsgTransferLeader,
    { from: 3n },
    /term should not be set/,
  ],
  [
    'a vote request without a term',
    'lead',
    Type.MsgVote,
    { from: 1n, term: 0, index: 15, logTerm: 6 },
    /term should be set/,
  ],
  ['a heartbeat from itself', 'follow', Type.MsgHeartbeat, { from: 1n }, /self-addressed/],
  ['a proposal without entries', 'lead', Type.MsgProp, { term: 0 }, /empty MsgProp/],
  [
    'a change that does not decode',
    'lead',
    Type.MsgProp,
    { term: 0, entries: [{ ...additionEntry, data: Buffer.of(0xff) }] },
    /proto/,
  ],
  [
    'a heartbeat response with a short context',
    'lead',
    Type.MsgHeartbeatResp,
    { context: Buffer.from('1') },
    /out of range/,
  ],
];

for (const [name, role, type, fields, panic] of CRASHES) {
  goFact(`crashes on ${name}`, async (node) => {
    await node[role]();
    await assert.rejects(node.receive(type, fields), panic);
  });
  quorateFact(`survives ${name}`, async (node) => {
    await node[role]();
    const { writes, committed } = await node.receive(type, fields);
    assert.deepEqual([writes, committed], [[], []]);
  });
}
