import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyBytes, errors, latin1Key } from '@quorate/base';
import { keysIn } from '../../state/lease/key-fields.ts';
import { setUp } from '../../state/lease/testing/fixtures.ts';
import { noPeers } from '../testing/bare-member.ts';
import { LeaseService } from './lease-service.ts';

const KEYS = Array.from({ length: 3000 }, (_, n) => `${n}`.padStart(n % 200, 'k'));
const SORTED = [...KEYS].sort();

/** A leader whose lease 1 has the keys. Each look at its clock takes a millisecond. */
class Leader {
  readonly lessor = setUp().lessor;
  readonly slots = [...KEYS];
  readonly responses: unknown[] = [];
  keysRead = 0;
  isStopping = false;
  #nowMs = 0;
  readonly #turns: (() => void)[] = [];
  readonly #service = new LeaseService({
    lessor: this.lessor,
    transport: noPeers,
    timeoutMs: 10,
    electionTimeoutMs: 1000,
    clock: { nowMs: () => this.#nowMs++, defer: (run) => this.#turns.push(run) },
    isLeader: () => true,
    leaderId: () => 1n,
    isStopping: () => this.isStopping,
    isMidEntry: () => false,
    reads: {
      roundsStarted: 0,
      confirmLeadership() {},
      confirmedMs: () => this.#nowMs,
      isAppliedFor: () => true,
    },
    term: () => 1,
    readIndexWith: () => undefined,
    appliedIndex: () => 0,
    readBarrier: () => assert.fail('everything is applied'),
  });

  constructor() {
    this.lessor.promote(0);
    this.lessor.grant(1n, 60);
    this.lessor.setKeySource((slot) => {
      this.keysRead++;
      return this.slots[slot] as string;
    });
    for (const slot of KEYS.keys()) this.lessor.attach(1n, emptyBytes, slot);
  }

  list(id = 1n): { cancelled: boolean } {
    const sink = {
      cancelled: false,
      answered: (ttl: number, _granted: number, keyFields: Uint8Array) =>
        this.responses.push(ttl < 0 ? 'not found' : [...keysIn(keyFields)].map(latin1Key)),
      failed: (error: unknown) => this.responses.push(error),
    };
    this.#service.timeToLive(id, true, sink);
    return sink;
  }

  finish(): unknown[] {
    while (this.#turns.length > 0) this.#turns.shift()?.();
    return this.responses;
  }
}

test('long lists of keys are made in slices and one at a time, and a short one does not wait for them', () => {
  const leader = new Leader();
  leader.lessor.grant(2n, 60);
  for (const id of [1n, 1n, 1n, 2n]) leader.list(id);
  assert.ok(leader.keysRead < 1000, `${leader.keysRead} keys in one turn`);
  assert.deepEqual(leader.finish(), [[], SORTED, SORTED, SORTED]);
});

test('a list has the keys of its first moment, even if their slots are reused', () => {
  const leader = new Leader();
  leader.list();
  for (const slot of [0, 0, 1500, 2999]) {
    leader.lessor.detach(1n, emptyBytes, slot);
    leader.slots[slot] = `later${slot}`;
    leader.lessor.attach(1n, emptyBytes, slot);
  }
  assert.deepEqual(leader.finish(), [SORTED]);
});

test('a revocation, a cancellation and a shutdown each end a list, and the next request gets a response', () => {
  const interrupted = (interrupt: (leader: Leader, first: { cancelled: boolean }) => unknown): unknown[] => {
    const leader = new Leader();
    const first = leader.list();
    leader.list();
    interrupt(leader, first);
    return leader.finish();
  };
  assert.deepEqual(
    interrupted(({ lessor }) => lessor.revoke(1n, () => {})),
    ['not found', 'not found'],
  );
  assert.deepEqual(
    interrupted((_, first) => (first.cancelled = true)),
    [SORTED],
  );
  assert.deepEqual(
    interrupted((leader) => (leader.isStopping = true)),
    [errors.stopped, errors.stopped],
  );
});

test('a list stops at the size limit', () => {
  assert.equal(new Leader().lessor.get(1n)?.listKeys(1000).next().value, 'too large');
});
