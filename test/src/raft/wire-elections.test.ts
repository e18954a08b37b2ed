// Terms, votes and leadership transfers on the wire. probe.ts describes the node's initial state.
import assert from 'node:assert/strict';
import { RaftMessageType as Type } from '@quorate/proto';
import { fact, goFact, quorateFact } from './facts.ts';
import { ELECTION_TICKS } from './node.ts';
import { sent, silent } from './probe.ts';

const LAST = { index: 14, logTerm: 4 };
const TRANSFER = Buffer.from('CampaignTransfer');

fact(
  'a pre-vote carries the next term, which is stored only for the real vote',
  async (node) => {
    sent(await node.give({ kind: 'campaign' }), Type.MsgPreVote, { term: 6, ...LAST });
    assert.equal(node.disk.hardState.term, 5);
    sent(await node.receive(Type.MsgPreVoteResp, { term: 6 }), Type.MsgVote, { term: 6, ...LAST });
    assert.deepEqual(node.disk.hardState, { term: 6, vote: 1n, commit: 10 });
  },
  { preVote: true },
);

fact("even with pre-vote off, a grant echoes the term and a rejection carries the voter's", async (node) => {
  sent(await node.receive(Type.MsgPreVote, { term: 9, ...LAST }), Type.MsgPreVoteResp, {
    term: 9,
    reject: false,
  });
  for (const request of [
    { term: 9, index: 13, logTerm: 4 },
    { term: 4, ...LAST },
  ])
    sent(await node.receive(Type.MsgPreVote, request), Type.MsgPreVoteResp, { term: 5, reject: true });
  assert.deepEqual(node.disk.hardState, { term: 5, vote: 0n, commit: 10 });
});

fact('a pre-vote rejection raises the term of a node that sent no pre-vote', async (node) => {
  await node.receive(Type.MsgPreVoteResp, { term: 9, reject: true });
  assert.equal(node.disk.hardState.term, 9);
});

fact("a candidate's commit index does not affect the vote", async (node) => {
  const request = { term: 6, ...LAST, commit: 13, rejectHint: 4 };
  sent(await node.receive(Type.MsgPreVote, request), Type.MsgPreVoteResp, { reject: false });
  sent(await node.receive(Type.MsgVote, request), Type.MsgVoteResp, { reject: false });
  assert.equal(node.disk.hardState.commit, 10);
});

fact('a vote is repeated for the same candidate and refused to another', async (node) => {
  for (const [from, reject] of [
    [2n, false],
    [3n, true],
    [2n, false],
  ] as const)
    sent(await node.receive(Type.MsgVote, { from, term: 6, ...LAST }), Type.MsgVoteResp, {
      to: from,
      term: 6,
      reject,
    });
});

fact('a follower with a live leader ignores candidates, except in a transfer', async (node) => {
  await node.follow();
  const request = { from: 3n, term: 6, ...LAST };
  silent(await node.receive(Type.MsgPreVote, request));
  silent(await node.receive(Type.MsgVote, request));
  assert.equal(node.disk.hardState.term, 5);
  sent(await node.receive(Type.MsgVote, { ...request, context: TRANSFER }), Type.MsgVoteResp, {
    to: 3n,
    reject: false,
  });
});

fact('a stale leader learns the term from an append response with index 0', async (node) => {
  for (const type of [Type.MsgApp, Type.MsgHeartbeat])
    sent(await node.receive(type, { term: 4 }), Type.MsgAppResp, { term: 5, index: 0, reject: false });
});

goFact('a stale vote request gets no response', async (node) => {
  silent(await node.receive(Type.MsgVote, { term: 4, ...LAST }));
});

quorateFact('a stale vote request gets a pre-vote rejection', async (node) => {
  sent(await node.receive(Type.MsgVote, { term: 4, ...LAST }), Type.MsgPreVoteResp, {
    term: 5,
    reject: true,
  });
});

fact("an unknown node's requests are served, and its responses are ignored", async (node) => {
  await node.receive(Type.MsgAppResp, { from: 9n, term: 8 });
  sent(await node.receive(Type.MsgVote, { from: 9n, term: 6, ...LAST }), Type.MsgVoteResp, {
    to: 9n,
    reject: false,
  });
  sent(await node.receive(Type.MsgApp, { from: 9n, ...LAST }), Type.MsgAppResp, {
    to: 9n,
    index: 14,
    reject: false,
  });
});

fact(
  'a learner votes and follows, but never campaigns',
  async (node) => {
    silent(await node.tick(3 * ELECTION_TICKS));
    sent(await node.receive(Type.MsgPreVote, { term: 6, ...LAST }), Type.MsgPreVoteResp, { reject: false });
    sent(await node.receive(Type.MsgVote, { term: 6, ...LAST }), Type.MsgVoteResp, { reject: false });
    sent(await node.receive(Type.MsgApp, LAST), Type.MsgAppResp, { index: 14, reject: false });
    sent(await node.follow(), Type.MsgHeartbeatResp);
    silent(await node.receive(Type.MsgTimeoutNow));
  },
  { voters: [2n, 3n], learners: [1n] },
);

fact('a leader without a quorum steps down within two election timeouts', async (node) => {
  await node.lead();
  await node.tick(2 * ELECTION_TICKS);
  silent(await node.tick(2), Type.MsgHeartbeat);
});

fact('a forwarded transfer has a term, and names the target as its sender', async (node) => {
  await node.follow();
  sent(await node.give({ kind: 'transfer', id: 3n }), Type.MsgTransferLeader, { from: 3n, term: 5 });
});

fact("a transfer waits for the target's log, and admits no proposal", async (node) => {
  await node.lead();
  silent(await node.receive(Type.MsgTransferLeader, { from: 3n }), Type.MsgTimeoutNow);
  await node.give({ kind: 'propose', data: Buffer.from('x') });
  assert.equal(node.disk.lastIndex, 15);
  sent(await node.receive(Type.MsgAppResp, { from: 3n, index: 15 }), Type.MsgTimeoutNow, { to: 3n, term: 6 });
});

fact(
  'the target of a transfer skips the pre-vote and marks its requests',
  async (node) => {
    await node.follow();
    sent(await node.receive(Type.MsgTimeoutNow), Type.MsgVote, { term: 6, context: TRANSFER });
  },
  { preVote: true },
);
