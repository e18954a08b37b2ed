// Appends, heartbeats and snapshots on the wire. probe.ts describes the node's initial state.
import assert from 'node:assert/strict';
import { RaftMessageType as Type } from '@quorate/proto';
import { fact, goFact, quorateFact } from './facts.ts';
import { sent, silent } from './probe.ts';

function snapshotAt(index: number, term: number, voters = [1n, 2n, 3n]) {
  return { snapshot: { metadata: { index, term, confState: { voters } } } };
}

fact('a term begins with an empty entry, and earlier entries commit only with it', async (node) => {
  const { entries } = sent(await node.elect(), Type.MsgApp, { term: 6, index: 14, logTerm: 4, commit: 10 });
  assert.deepEqual(
    entries.map(({ index, term, data }) => [index, term, data.length]),
    [[15, 6, 0]],
  );
  assert.deepEqual((await node.receive(Type.MsgAppResp, { index: 14 })).committed, []);
  assert.equal((await node.receive(Type.MsgAppResp, { index: 15 })).committed.length, 5);
});

fact('an append acknowledges and commits only what it verified, and keeps later entries', async (node) => {
  const output = await node.receive(Type.MsgApp, {
    index: 11,
    logTerm: 2,
    entries: [{ index: 12, term: 2 }],
    commit: 99,
  });
  sent(output, Type.MsgAppResp, { term: 5, index: 12, reject: false });
  assert.equal(output.committed.at(-1)?.index, 12);
  assert.equal(node.disk.lastIndex, 14);
});

fact('an append below the commit index is acknowledged with the commit index', async (node) => {
  sent(await node.receive(Type.MsgApp, { index: 3, logTerm: 1 }), Type.MsgAppResp, {
    index: 10,
    reject: false,
  });
});

fact('a rejection echoes the index, and names the last entry that could match', async (node) => {
  sent(await node.receive(Type.MsgApp, { index: 20, logTerm: 5 }), Type.MsgAppResp, {
    reject: true,
    index: 20,
    rejectHint: 14,
    logTerm: 4,
  });
  sent(await node.receive(Type.MsgApp, { index: 14, logTerm: 3 }), Type.MsgAppResp, {
    reject: true,
    index: 14,
    rejectHint: 12,
    logTerm: 2,
  });
});

for (const [name, hints, index] of [
  ['with a term', { rejectHint: 14, logTerm: 3 }, 12],
  ['without a term', { rejectHint: 11 }, 11],
  ['beyond its own log', { rejectHint: 30 }, 13],
] as const) {
  fact(`a leader goes back after a hint ${name}`, async (node) => {
    await node.elect();
    sent(await node.receive(Type.MsgAppResp, { reject: true, index: 14, ...hints }), Type.MsgApp, { index });
  });
}

goFact('a rejection that does not echo the index is ignored', async (node) => {
  await node.elect();
  silent(await node.receive(Type.MsgAppResp, { reject: true, index: 12, rejectHint: 11 }));
});

goFact('a lost append is repeated only after a heartbeat response', async (node) => {
  await node.elect();
  silent(await node.tick(5), Type.MsgApp);
  sent(await node.receive(Type.MsgHeartbeatResp), Type.MsgApp, { index: 14 });
});

fact('a heartbeat commits no more than its recipient has acknowledged', async (node) => {
  await node.lead();
  const output = await node.tick();
  sent(output, Type.MsgHeartbeat, { term: 6, commit: 15 });
  sent(output, Type.MsgHeartbeat, { to: 3n, commit: 0 });
});

fact("a follower trusts a heartbeat's commit index, and echoes its context", async (node) => {
  const context = Buffer.from('any');
  const output = await node.receive(Type.MsgHeartbeat, { commit: 13, context });
  sent(output, Type.MsgHeartbeatResp, { term: 5, index: 0, context });
  assert.equal(output.committed.at(-1)?.index, 13);
});

goFact('an installed snapshot is acknowledged like an append', async (node) => {
  sent(await node.receive(Type.MsgSnap, snapshotAt(20, 5)), Type.MsgAppResp, { index: 20, reject: false });
});

fact('appends continue from an installed snapshot', async (node) => {
  await node.receive(Type.MsgSnap, snapshotAt(20, 5));
  sent(
    await node.receive(Type.MsgApp, { index: 20, logTerm: 5, entries: [{ index: 21, term: 5 }] }),
    Type.MsgAppResp,
    { index: 21, reject: false },
  );
});

for (const [name, fields, index] of [
  ['is old', snapshotAt(8, 1), 10],
  ['omits its recipient', snapshotAt(20, 5, [2n, 3n]), 10],
  ['matches the log', snapshotAt(13, 4), 13],
] as const) {
  fact(`a snapshot that ${name} leaves the log in place`, async (node) => {
    sent(await node.receive(Type.MsgSnap, fields), Type.MsgAppResp, { index, reject: false });
    assert.deepEqual([node.disk.snapshot.index, node.disk.lastIndex], [10, 14]);
  });
}

for (const delivered of [true, false]) {
  fact(
    `a leader resumes after an unacknowledged snapshot that ${delivered ? 'arrived' : 'was lost'}`,
    async (node) => {
      await node.elect();
      sent(await node.receive(Type.MsgAppResp, { reject: true, index: 14 }), Type.MsgSnap, { term: 6 });
      silent(await node.receive(Type.MsgHeartbeatResp));
      const output = await node.give({ kind: 'snapshotSent', id: 2n, delivered }, { kind: 'tick' });
      output.messages.push(...(await node.receive(Type.MsgHeartbeatResp)).messages);
      sent(output, delivered ? Type.MsgApp : Type.MsgSnap);
    },
  );
}

quorateFact('an acknowledgement of index 0 or beyond the log has no effect', async (node) => {
  await node.elect();
  for (const index of [0, 99]) silent(await node.receive(Type.MsgAppResp, { index }));
  sent(await node.tick(), Type.MsgHeartbeat, { commit: 0 });
});
