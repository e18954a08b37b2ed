// Commits the store and crashes at every pause of an entry. The log is an array, and a restart replays all of it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type EtcdError, emptyBytes, errors, seededRandom } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import {
  AlarmAction,
  AlarmType,
  CompareResult,
  CompareTarget,
  Entry,
  InternalRaftRequest,
} from '@quorate/proto';
import { MemoryBackend, openMvccStore, SimulatedPages } from '@quorate/storage';
import { defaultConfig } from '../../config/index.ts';
import { createLessor } from '../../lifecycle/bootstrap/restore-state.ts';
import { Alarms } from '../../state/apply/alarms.ts';
import { Applier, type ApplierOptions } from '../../state/apply/applier.ts';
import type { LogOp } from '../../state/apply/internal-op.ts';
import type { ApplyLoop } from './apply-loop.ts';
import { ApplyPrefetch } from './apply-prefetch.ts';
import { StateMachine, type StateMachineOptions } from './state-machine.ts';

type Request = Parameters<typeof InternalRaftRequest.from>[0];

/** Each lease has five keys, whose prefix is its ID. A step covers two keys. */
const LEASES = [1n, 2n];
const FILLING: readonly Request[] = LEASES.flatMap((ID) => [
  { leaseGrant: { ID, TTL: 100 } },
  ...[...'abcde'].map((name) => ({ put: { key: `${ID}${name}`, value: name, lease: ID } })),
]);

function requestsFor(lease: bigint) {
  const range = { key: `${lease}`, rangeEnd: `${lease}z` };
  const put = { key: `${lease}a`, value: 'new', prevKv: true };
  const deleteRange = { ...range, prevKv: true };
  const compare = [{ ...range, target: CompareTarget.VALUE, result: CompareResult.NOT_EQUAL, value: '?' }];
  const [write, read, remove] = [
    { requestPut: put },
    { requestRange: range },
    { requestDeleteRange: deleteRange },
  ];
  return {
    'a put': { put },
    'a sliced delete': { deleteRange },
    'a revocation': { leaseRevoke: { ID: lease } },
    'a large read': { txn: { success: [write, read] } },
    'a delete after a read': { txn: { compare, success: [read, remove, write] } },
    'a read after a delete': { txn: { success: [remove, { requestRange: { ...range, revision: 11 } }] } },
    'a refused txn': { txn: { compare, success: [remove, { requestPut: { ...put, lease: 9n } }] } },
  } satisfies Record<string, Request>;
}

function logOf(...requests: readonly Request[]): Entry[] {
  return [...FILLING, ...requests].map((request, at) =>
    Entry.create({
      index: at + 1,
      term: at + 100,
      data: InternalRaftRequest.encode(InternalRaftRequest.from(request)),
    }),
  );
}

const clock = new FakeClock();

async function open(backend: MemoryBackend, { isCold = false, deleteStepKeys = 2 } = {}) {
  const random = seededRandom(1);
  const lessor = createLessor({ host: { clock }, settings: defaultConfig() } as never, backend);
  lessor.restore();
  const pages = new SimulatedPages(backend, clock, (finish) => finish());
  const kv = await openMvccStore({
    backend,
    clock,
    random,
    leases: lessor,
    hashCompactions: true,
    onError: assert.ifError,
  });
  if (isCold) {
    // Two page faults in a row make the store cold. A revocation reads previous values only for watchers.
    pages.evict(kv.revision);
    for (const revision of [2, 3]) backend.getRevision(revision, 0, false);
    Object.assign(kv.watchHub, { wantsPrevious: () => true });
  }
  const seen = { fetches: 0, responses: [] as (EtcdError | 'done')[] };
  const auth = { check() {} };
  const sink = {
    done: (): unknown => seen.responses.push('done'),
    failed: (error: EtcdError): unknown => seen.responses.push(error),
  };
  const loop = { onCold: () => seen.fetches++, entriesAfter: () => [] } as unknown as ApplyLoop;
  const prefetch = new ApplyPrefetch(kv, kv.prefetcher!, lessor, loop);
  const applier = new Applier({
    kv,
    lessor,
    auth,
    deleteStepKeys,
    alarms: new Alarms(backend),
    quota: { fits: () => true, charge() {} },
    goRelease: { apply() {}, rules: {} },
    onAlarm() {},
  } as unknown as ApplierOptions);
  const hooks = {
    onCold: loop.onCold,
    takeForwarded: () => ({ sink }),
    prefetch: (op: LogOp, index: number) => prefetch.begin(op, index, true),
  };
  const machine = new StateMachine({ kv, backend, applier, hooks } as unknown as StateMachineOptions);
  return {
    kv,
    backend,
    seen,
    auth,
    sink,
    /** Yields the index of the unfinished entry at each pause. */
    *pauses(log: readonly Entry[]): Generator<number, void> {
      for (const entry of log) for (const _ of machine.apply(entry, undefined) ?? []) yield entry.index;
    },
    apply(log: readonly Entry[]): void {
      Array.from(this.pauses(log));
    },
    state: () => ({
      position: [kv.consistentIndex, kv.consistentTerm],
      revisions: [kv.revision, kv.compactRevision],
      digest: kv.digest,
      leasedKeys: LEASES.map((id) => lessor.get(id)?.keyCount),
    }),
  };
}

const newBackend = (): MemoryBackend => new MemoryBackend({ clock, onError: assert.ifError });
const original = await open(newBackend());
original.apply(logOf());
await original.backend.forceCommit();

/** Opens a copy of the filled store, whose record cache is empty. */
async function filled(options?: Parameters<typeof open>[1]): ReturnType<typeof open> {
  const copy = newBackend();
  for (const bucket of ['key', 'lease', 'meta'] as const)
    for (const { key, value } of original.backend.range(bucket, emptyBytes, undefined, 0))
      copy.put(bucket, key, value);
  await copy.forceCommit();
  return open(copy.crash(), options);
}

/** The state after each index, if no entry pauses. */
async function statesOf(log: readonly Entry[]): Promise<Map<number, unknown>> {
  const reference = await filled({ deleteStepKeys: Number.POSITIVE_INFINITY });
  return new Map(
    log.slice(FILLING.length - 1).map((entry) => {
      assert.deepEqual([...reference.pauses([entry])], []);
      assert.deepEqual(reference.state().position, [entry.index, entry.term]);
      return [entry.index, reference.state()];
    }),
  );
}

for (const [at, [name, request]] of Object.entries(requestsFor(2n)).entries())
  for (const isCold of [false, true])
    test(`${name} in a ${isCold ? 'cold' : 'cached'} store takes effect once, after a crash at any pause`, async () => {
      // It follows another entry that pauses.
      const log = logOf(Object.values(requestsFor(1n)).at(at - 1)!, request);
      const states = await statesOf(log);
      const whole = await filled({ isCold });
      const count = [...whole.pauses(log)].filter((index) => index === log.length).length;
      assert.ok(count >= Number(isCold) + ('put' in request ? 0 : 2), `it paused ${count} times`);
      assert.deepEqual(whole.state(), states.get(log.length));
      // This txn fetches twice: for its compare, and then for its branch.
      const fetches = [name, Object.keys(requestsFor(1n)).at(at - 1)].includes('a delete after a read')
        ? 3
        : 2;
      assert.deepEqual([whole.seen.responses.length, whole.seen.fetches], [2, isCold ? fetches : 0]);
      for (let last = 0; last < count; last++) {
        const member = await filled({ isCold });
        member.apply(log.slice(0, -1));
        const pauses = member.pauses(log);
        for (let pause = 0; pause <= last; pause++) pauses.next();
        await member.backend.forceCommit();
        // A member that stops abandons the steps, and commits again.
        pauses.return();
        await member.backend.forceCommit();
        assert.deepEqual(member.seen.responses.slice(1), [errors.stopped]);
        const restarted = await open(member.backend.crash());
        assert.deepEqual(restarted.state(), states.get(log.length - 1));
        restarted.apply(log);
        assert.deepEqual(restarted.state(), states.get(log.length));
      }
    });

test('a commit that a response forces covers its entry', async () => {
  for (const request of Object.values(requestsFor(1n)))
    for (const isCold of [false, true]) {
      const log = logOf(request);
      const member = await filled({ isCold });
      member.sink.done = member.sink.failed = () => member.backend.forceCommit();
      member.apply(log);
      assert.deepEqual((await open(member.backend.crash())).state(), member.state());
    }
});

test("the commit that a compaction's hash forces holds both the compaction and its index", async () => {
  const member = await filled();
  member.apply(logOf({ compaction: { revision: 5 } }));
  const { kv } = await open(member.backend.crash());
  assert.deepEqual([kv.consistentIndex, kv.compactRevision], [FILLING.length + 1, 5]);
});

test('permissions and alarms refuse a request alike, with or without steps', async () => {
  for (const request of Object.values(requestsFor(1n)))
    for (const alarm of [AlarmType.CORRUPT, AlarmType.NOSPACE, undefined]) {
      const outcomeOf = async (deleteStepKeys: number) => {
        const member = await filled({ deleteStepKeys });
        if (alarm === undefined) member.auth.check = () => assert.fail(errors.permissionDenied);
        member.apply(logOf({ alarm: { action: AlarmAction.ACTIVATE, alarm: alarm ?? 0 } }, request));
        return [member.seen.responses, member.state()];
      };
      assert.deepEqual(await outcomeOf(2), await outcomeOf(Number.POSITIVE_INFINITY));
    }
});

test('an unfinished entry fails the next entry, and a commit with its index or its writes', async () => {
  const log = logOf(requestsFor(1n)['a put']);
  const member = await filled({ isCold: true });
  const { kv, backend } = member;
  member.pauses(log).next();
  assert.throws(() => member.apply(log), /no entry begins/);
  const write = kv.beginWrite();
  write.put(Uint8Array.of(1), Uint8Array.of(1), 0n, false);
  write.end();
  await assert.rejects(backend.forceCommit(), /no write of an unfinished entry/);
  kv.setConsistentIndex(log.length, 1);
  await assert.rejects(backend.forceCommit(), /covers no unfinished entry/);
  assert.equal(backend.counters.commits, 0);
});
