// The lessor against a naive model. Up to three IDs, three keys and whole ticks make reused IDs and equal deadlines common.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, seededRandom } from '@quorate/base';
import type { CheckpointRule } from './lessor.ts';
import { LEASE_TICK_MS } from './limits.ts';
import { listed, renew, setUp } from './testing/fixtures.ts';

const IDS = [1n, 2n ** 32n + 1n, -1n];
const KEYS = ['a', 'b', 'c'];

interface ModelLease {
  readonly ttl: number;
  /** The lease must not expire before the first time, and must at the second. They differ only with checkpoints. */
  promisedMs: number;
  dueMs: number;
  isReported: boolean;
  renewals: { readonly atMs: number; readonly outcome: { readonly text: string } }[];
}

function run(seed: number, rule: CheckpointRule, trace: string[]): void {
  const random = seededRandom(seed);
  const pick = <T>(values: readonly T[]): T => values[random.nextBelow(values.length)]!;
  const { lessor, clock, expired, checkpoints, applyCheckpoint } = setUp({ checkpoints: rule });
  const leases = new Map<bigint, ModelLease>();
  const owners = new Map<string, bigint>();
  const keysOf = (id: bigint): string[] => KEYS.filter((key) => owners.get(key) === id);
  const attach = (id: bigint, key: string): void => lessor.attach(id, Buffer.from(key), KEYS.indexOf(key));
  const detach = (id: bigint, key: string): void => lessor.detach(id, Buffer.from(key), KEYS.indexOf(key));
  let isPrimary = false;

  function endProposals(): void {
    for (; checkpoints.length > 0; checkpoints.shift()) {
      if (random.nextBelow(4) > 0) applyCheckpoint(0);
      else lessor.checkpointEnded(checkpoints[0]!, false);
    }
  }

  function demote(): void {
    lessor.demote();
    isPrimary = false;
    endProposals();
    for (const { renewals } of leases.values())
      for (const { outcome } of renewals) assert.equal(outcome.text, 'notPrimary');
  }

  function promote(): void {
    demote();
    const extendMs = pick([0, 1000]);
    lessor.leaderChanged(1n);
    lessor.promote(extendMs);
    isPrimary = true;
    for (const lease of leases.values()) {
      lease.dueMs = clock.nowMs() + extendMs + lease.ttl * 1000;
      lease.isReported = false;
      if (rule === 'left') lease.promisedMs = lease.dueMs;
    }
  }

  function restart(): void {
    demote();
    lessor.restore();
    lessor.setKeySource((slot) => KEYS[slot]!);
    for (const [key, id] of owners) attach(id, key);
    promote();
  }

  function grant(id: bigint): void {
    const asked = pick([1, 2, 3]);
    if (leases.has(id)) {
      assert.throws(() => lessor.grant(id, asked), errors.leaseExists);
      return;
    }
    lessor.grant(id, asked);
    const ttl = Math.max(asked, 2);
    const dueMs = clock.nowMs() + ttl * 1000;
    leases.set(id, { ttl, promisedMs: dueMs, dueMs, isReported: false, renewals: [] });
  }

  function revoke(id: bigint): void {
    // A checkpoint that follows the revocation in the log is in checkpoints.test.ts.
    endProposals();
    compare();
    const lease = leases.get(id);
    if (lease === undefined) {
      assert.throws(() => lessor.revoke(id, () => assert.fail()), errors.leaseNotFound);
      return;
    }
    const deleted: string[] = [];
    lessor.revoke(id, (keys) => {
      deleted.push(...keys);
      for (const key of keys) detach(id, key);
    });
    assert.deepEqual(deleted, keysOf(id));
    for (const key of deleted) owners.delete(key);
    for (const { outcome } of lease.renewals) assert.equal(outcome.text, 'notFound');
    leases.delete(id);
  }

  function put(id: bigint): void {
    const key = pick(KEYS);
    if (owners.has(key)) detach(owners.get(key)!, key);
    owners.delete(key);
    if (!leases.has(id)) return;
    attach(id, key);
    owners.set(key, id);
  }

  function keepAlive(id: bigint): void {
    const [lease, atMs, wasExpired] = [leases.get(id), clock.nowMs(), lessor.isExpired(id)];
    const outcome = renew(lessor, id);
    if (!isPrimary || lease === undefined) {
      assert.equal(outcome.text, isPrimary ? 'notFound' : 'notPrimary');
      return;
    }
    if (wasExpired || checkpoints.length === 0)
      assert.equal(outcome.text, wasExpired ? 'waiting' : `renewed ${lease.ttl}`);
    if (!wasExpired) lease.dueMs = Math.max(lease.dueMs, atMs + lease.ttl * 1000);
    assert.equal(lessor.isExpired(id), wasExpired);
    lease.renewals.push({ atMs, outcome });
  }

  function tick(): void {
    clock.skip(LEASE_TICK_MS);
    // A renewal at the very deadline comes too late, even before the lease is reported.
    for (const id of IDS) if (lessor.isExpired(id) && pick([true, false])) keepAlive(id);
    lessor.tick();
    for (const id of expired.splice(0).flat()) leases.get(id)!.isReported = true;
  }

  function compare(): void {
    const nowMs = clock.nowMs();
    assert.deepEqual(
      listed(lessor)
        .map(({ id }) => id)
        .sort(),
      [...leases.keys()].sort(),
    );
    for (const [id, lease] of leases) {
      for (const { atMs } of lease.renewals.filter(({ outcome }) => outcome.text.startsWith('renewed'))) {
        lease.promisedMs = Math.max(lease.promisedMs, atMs + lease.ttl * 1000);
        lease.dueMs = Math.max(lease.dueMs, nowMs + lease.ttl * 1000);
      }
      lease.renewals = lease.renewals.filter(({ outcome }) => outcome.text === 'waiting');
      assert.equal(lessor.get(id)?.ttlSeconds, lease.ttl);
      assert.equal(String(lessor.get(id)?.sortedKeys()), String(keysOf(id)));
      if (lessor.isExpired(id))
        assert.ok(isPrimary && nowMs >= lease.promisedMs, `lease ${id} expired early`);
      else assert.ok(!isPrimary || !lease.isReported, `lease ${id} is reported, but alive`);
      if (isPrimary && nowMs >= lease.dueMs) assert.ok(lease.isReported, `lease ${id} outlives its TTL`);
    }
  }

  const common = [tick, tick, tick, grant, put, keepAlive, endProposals];
  const steps: ((id: bigint) => void)[] = [
    ...common,
    ...common,
    ...common,
    revoke,
    revoke,
    promote,
    demote,
    restart,
  ];
  restart();
  for (let count = 0; count < 150; count++) {
    const [step, id] = [pick(steps), pick(IDS.slice(seed % IDS.length))];
    trace.push(step.length === 0 ? step.name : `${step.name} ${id}`);
    step(id);
    compare();
  }
}

for (const rule of ['left', 'made'] as const) {
  test(`a lease has its own keys, and lasts as long as promised but no longer (checkpoints ${rule})`, () => {
    for (let seed = 1; seed <= 20; seed++) {
      const trace: string[] = [];
      try {
        run(seed, rule, trace);
      } catch (cause) {
        throw new Error(`seed ${seed}, after ${trace.join(', ')}: ${cause}`, { cause });
      }
    }
  });
}
