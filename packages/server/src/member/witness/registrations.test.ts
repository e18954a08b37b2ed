import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AlarmRequest, ConfChange, InternalRaftRequest, RequestHeader } from '@quorate/proto';
import { ConfChangeType, type Entry, EntryType, type LogView, type Proposal } from '@quorate/raft';
import { encodeRegistration, Registrations } from './registrations.ts';

const [SELF, PEER, LEARNER] = [1n, 2n, 3n];
const pair = [SELF, PEER];
const [A, B] = ['a'.repeat(16), 'b'.repeat(16)];
const registration = (id: string) => ({
  type: EntryType.EntryNormal,
  data: encodeRegistration({ id, pair }),
});
const change = (type: ConfChangeType, nodeID: bigint) => ({
  type: EntryType.EntryConfChange,
  data: ConfChange.encode(ConfChange.create({ type, nodeID })),
});
const empty = { type: EntryType.EntryNormal, data: new Uint8Array() };

/** A log after a snapshot at index 10. */
function start(...first: Proposal[]) {
  const entries: Entry[] = [];
  const log = {
    get last() {
      return 10 + entries.length;
    },
    get end() {
      return entries.at(-1) ?? { index: 10, term: 1 };
    },
    entryAt: (index: number) => entries[index - 11],
    termAt: (index: number) => entries[index - 11]?.term,
  };
  const append = (term: number, ...added: Proposal[]) => {
    for (const entry of added) entries.push({ ...entry, term, index: log.last + 1 });
  };
  append(1, ...first);
  const registrations = new Registrations(log as LogView, SELF, 10);
  const applyAll = () => {
    for (const entry of entries.slice(registrations.appliedIndex - 10)) registrations.apply(entry);
  };
  return { registrations, entries, append, applyAll };
}

test('the last registration counts before it is committed, and no longer once it is truncated', () => {
  const { registrations, entries, append } = start(registration(A), registration(B));
  assert.deepEqual(registrations.current, { id: B, index: 12, pair });
  entries.pop();
  append(2, empty, empty);
  assert.equal(registrations.current?.id, A);
});

for (const [name, entry, isPending, isApplied] of [
  ['an added voter', change(ConfChangeType.ConfChangeAddNode, LEARNER), false, false],
  ["this member's removal", change(ConfChangeType.ConfChangeRemoveNode, SELF), false, false],
  ["the peer's removal", change(ConfChangeType.ConfChangeRemoveNode, PEER), true, false],
  ['an added learner', change(ConfChangeType.ConfChangeAddLearnerNode, LEARNER), true, true],
  ["a learner's removal", change(ConfChangeType.ConfChangeRemoveNode, LEARNER), true, true],
  ['a new peer URL', change(ConfChangeType.ConfChangeUpdateNode, PEER), true, true],
] as const) {
  test(`after ${name}, a registration is in force: ${isPending} while that is pending, ${isApplied} afterwards`, () => {
    const { registrations, applyAll } = start(registration(A), entry, empty);
    assert.equal(registrations.current !== undefined, isPending);
    applyAll();
    assert.equal(registrations.current !== undefined, isApplied);
  });
}

test('a registration in the snapshot is adopted only from a source that has seen every change since', () => {
  const known = { id: A, index: 5, pair };
  const { registrations, append, applyAll } = start(empty);
  assert.equal(registrations.learn({ registration: known, appliedIndex: 9 }), false);
  append(1, change(ConfChangeType.ConfChangeAddNode, LEARNER), empty);
  applyAll();
  assert.equal(registrations.learn({ registration: known, appliedIndex: 11 }), false);
  assert.equal(registrations.learn({ registration: { ...known, index: 14 }, appliedIndex: 14 }), false);
  assert.equal(registrations.current, undefined);
  const fresh = start(empty).registrations;
  assert.equal(fresh.current, undefined);
  assert.equal(fresh.learn({ registration: known, appliedIndex: 10 }), true);
  assert.equal(fresh.current, known);
});

test("a client's request under the same user name is no registration", () => {
  const { username } = InternalRaftRequest.decode(registration(A).data).header!;
  for (const name of [username, username.slice(2)]) {
    const header = RequestHeader.create({ ID: 1n, username: name });
    const data = InternalRaftRequest.encode(
      InternalRaftRequest.create({ header, alarm: AlarmRequest.create() }),
    );
    assert.equal(start({ type: EntryType.EntryNormal, data }).registrations.current, undefined);
  }
});
