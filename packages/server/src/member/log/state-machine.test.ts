import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { errors, FatalError } from '@quorate/base';
import { ConfChange, ConfChangeType, Entry, EntryType } from '@quorate/proto';
import type { Ticket } from '../admission/ticket.ts';
import { StateMachine, type StateMachineOptions } from './state-machine.ts';

/** Applies entry 5, which this member has proposed, and lists the effects. */
function apply(
  entry: Partial<Entry>,
  op: object,
  { outcome = {}, isLarge = false, cluster = {}, hasSpace = false, cancelled = false },
) {
  const effects: string[] = [];
  const listing = (...names: string[]) =>
    Object.fromEntries(names.map((name) => [name, () => effects.push(name)]));
  const kv = {
    consistentIndex: 4,
    setCommitCheck() {},
    setConsistentIndex: (index: number) => (kv.consistentIndex = index),
  };
  const machine = new StateMachine({
    kv,
    applier: { apply: () => outcome, applyInSteps: () => outcome, isLarge: () => isLarge },
    backend: listing('forceCommit'),
    listener: listing('memberAdded', 'memberUpdated', 'memberPromoted', 'memberRemoved'),
    cluster: {
      ...listing('addMember', 'promoteMember', 'removeMember', 'updateRaftAttributes'),
      refusal() {},
      member() {},
      members() {},
      usesV3Entries: () => true,
      ...cluster,
    },
    hooks: {
      ...listing('confState', 'quotaExceeded'),
      voters() {},
      requestSpace: () => hasSpace,
      applyConfChange: (_: number, { nodeID }: ConfChange) => effects.push(`Raft ${nodeID}`),
    },
  } as unknown as StateMachineOptions);
  const sink = { cancelled, ...listing('done'), failed: ({ message }: Error) => effects.push(message) };
  const steps = machine.apply(Entry.create({ index: 5, data: Uint8Array.of(1), ...entry }), {
    op,
    sink,
  } as unknown as Ticket);
  return { effects, steps, kv };
}

test('a write over the quota raises the alarm unless a compaction may help, and a cancelled one gets no response', () => {
  const effectsOf = (more: object) =>
    apply({}, { kind: 'put' }, { outcome: { kind: 'done', result: {}, exceededQuota: true }, ...more })
      .effects;
  assert.deepEqual([{}, { hasSpace: true }, { hasSpace: true, cancelled: true }].map(effectsOf), [
    ['quotaExceeded'],
    ['done'],
    [],
  ]);
});

test('only a physical compaction waits for its end and a commit', async () => {
  for (const [physical, finish, expected] of [
    [false, async () => {}, ['done']],
    [false, async () => assert.fail(), ['done']],
    [true, async () => {}, ['forceCommit', 'done']],
    [true, async () => assert.fail(), [errors.stopped.message]],
  ] as const) {
    const { effects } = apply(
      {},
      { kind: 'compaction', request: { physical } },
      { outcome: { kind: 'compaction', finished: finish() } },
    );
    await nextTurn();
    assert.deepEqual(effects, expected);
  }
});

test('an entry with several steps counts as applied when it succeeds or is refused, and gets one response', () => {
  for (const [error, response, index] of [
    [undefined, 'done', 5],
    [errors.keyNotFound, errors.keyNotFound.message, 5],
    [new FatalError('EIO'), errors.stopped.message, 4],
  ] as const) {
    const work = function* () {
      yield;
      if (error !== undefined) throw error;
      return { kind: 'done', result: {} };
    };
    const { effects, steps, kv } = apply({}, { kind: 'txn' }, { outcome: work(), isLarge: true });
    steps?.next();
    assert.equal(kv.consistentIndex, 4);
    if (error instanceof FatalError) assert.throws(() => steps?.next(), error);
    else steps?.next();
    assert.deepEqual([effects, kv.consistentIndex], [[response], index]);
  }
});

test('a membership change reaches Raft, the cluster and the listener, unless it is refused or malformed', () => {
  const change = (type: keyof typeof ConfChangeType, context: object, cluster = {}): string[] => {
    const data = ConfChange.encode(
      ConfChange.from({
        type: ConfChangeType[type],
        nodeID: 2n,
        context: JSON.stringify({ id: 2, peerURLs: [], ...context }),
      }),
    );
    return apply({ type: EntryType.EntryConfChange, data }, { kind: 'memberAdd' }, { cluster }).effects;
  };
  for (const [type, isPromote, ...effects] of [
    ['ConfChangeAddLearnerNode', false, 'addMember', 'memberAdded'],
    ['ConfChangeAddNode', true, 'promoteMember', 'memberPromoted'],
    ['ConfChangeUpdateNode', false, 'updateRaftAttributes', 'memberUpdated'],
    ['ConfChangeRemoveNode', false, 'removeMember', 'memberRemoved'],
  ] as const) {
    assert.deepEqual(change(type, { isPromote }), ['Raft 2', 'confState', ...effects, 'done']);
    assert.deepEqual(change(type, {}, { refusal: () => errors.memberNotFound }), [
      'Raft 0',
      errors.memberNotFound.message,
    ]);
    assert.throws(() => change(type, {}, { refusal: () => JSON.parse('{') }), /entry 5 is malformed/);
    if (type !== 'ConfChangeRemoveNode')
      assert.throws(() => change(type, { id: 3 }), /carries the attributes of/);
  }
  // A learner stays one when its URLs change, except under the rules of etcd 3.4.
  for (const isCurrent of [true, false]) {
    const updateRaftAttributes = (_: bigint, { isLearner }: { isLearner: boolean }) =>
      assert.equal(isLearner, isCurrent);
    change(
      'ConfChangeUpdateNode',
      {},
      { usesV3Entries: () => isCurrent, member: () => ({ isLearner: true }), updateRaftAttributes },
    );
  }
});
