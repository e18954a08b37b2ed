// Keepalive streams whose requests pile up while a renewal has to wait.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { services } from '@quorate/proto';
import { GrpcRouter } from '@quorate/wire';
import type { KeepAliveSink, LeaseApi } from '../../../contracts/member-api.ts';
import { maxPendingKeepAlives } from '../limits.ts';
import { registerV3 } from '../register.ts';
import { FakeStream } from '../testing/fake-calls.ts';
import { createMemoryMember, type MemoryMember, testWorld } from '../testing/memory-member.ts';

let member: MemoryMember;
before(async () => {
  member = await createMemoryMember();
});
after(() => member.stop());

/** A leader that completes every renewal at once, except the first, which waits for `release`. */
class Leader {
  release: (() => void) | undefined;
  /** The most renewals started in one event loop turn. */
  mostInTurn = 0;
  /** The arrival times of the renewals. */
  readonly cameMs: number[] = [];
  readonly router = new GrpcRouter();
  #inTurn = 0;

  constructor() {
    const lease: LeaseApi = {
      ...member.api.lease,
      keepAlive: (id, sink, cameMs) => {
        this.cameMs.push(cameMs ?? Number.NaN);
        this.#keepAlive(id, sink);
      },
    };
    const api = Object.create(member.api, { lease: { value: lease } }) as typeof member.api;
    registerV3(this.router, api, testWorld);
  }

  #keepAlive(id: bigint, sink: KeepAliveSink): void {
    if (this.#inTurn++ === 0) setImmediate(() => (this.#inTurn = 0));
    this.mostInTurn = Math.max(this.mostInTurn, this.#inTurn);
    if (this.release === undefined) this.release = () => sink.renewed(Number(id));
    else sink.renewed(Number(id));
  }
}

test('keepalive: every request queued after a slow one gets a response, a bounded number per turn', async () => {
  const leader = new Leader();
  const stream = new FakeStream(leader.router, services.Lease.LeaseKeepAlive);
  const count = 10 * maxPendingKeepAlives;
  for (let id = 1; id <= count; id++) stream.write({ ID: BigInt(id) });
  assert.equal(stream.paused, true);
  leader.release?.();
  await stream.until((received) => received.length === count);
  assert.ok(stream.received.every((answer, at) => answer.TTL === at + 1 && answer.ID === BigInt(at + 1)));
  // The one that waited, and a full queue.
  assert.ok(leader.mostInTurn <= 1 + maxPendingKeepAlives, `${leader.mostInTurn} in a turn`);
  stream.onHalfClose?.();
  assert.deepEqual(await stream.ended(), { code: 0, message: '' });
});

test('keepalive: queued requests keep their arrival time', async () => {
  const leader = new Leader();
  const stream = new FakeStream(leader.router, services.Lease.LeaseKeepAlive);
  for (let id = 1; id <= 10; id++) stream.write({ ID: BigInt(id) });
  const writtenMs = testWorld.clock.nowMs();
  await sleep(5);
  leader.release?.();
  await stream.until((received) => received.length === 10);
  assert.equal(leader.cameMs.filter((cameMs) => cameMs <= writtenMs).length, 10);
  stream.onHalfClose?.();
  await stream.ended();
});

test('keepalive: renewals start while an earlier one waits, and respond after it', async () => {
  const leader = new Leader();
  const stream = new FakeStream(leader.router, services.Lease.LeaseKeepAlive);
  for (let id = 1; id <= 10; id++) stream.write({ ID: BigInt(id) });
  assert.deepEqual([leader.cameMs.length, stream.received.length], [10, 0]);
  leader.release?.();
  stream.onHalfClose?.();
  await stream.ended();
  assert.equal(stream.received.length, 10);
});

test('keepalive: renewals that complete at once are also bounded per turn', async () => {
  const leader = new Leader();
  leader.release = () => {};
  const stream = new FakeStream(leader.router, services.Lease.LeaseKeepAlive);
  const count = 3 * maxPendingKeepAlives;
  for (let id = 1; id <= count; id++) stream.write({ ID: BigInt(id) });
  assert.equal(leader.cameMs.length, maxPendingKeepAlives);
  await stream.until((received) => received.length === count);
  stream.onHalfClose?.();
  await stream.ended();
});
