// A write that waits in the dispatcher holds up the later writes of its connection. However it ends, it must let them go on.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, seededRandom } from '@quorate/base';
import { combinations } from '@quorate/base/testing';
import { PutRequest, RangeRequest, RequestOp, services, type TxnRequest } from '@quorate/proto';
import { GrpcRouter } from '@quorate/wire';
import { outcomeOf } from '../../lifecycle/testing/fixtures.ts';
import { ELECTION_MS, Trio } from '../../member/testing/trio.ts';
import { registerV3 } from '../v3/register.ts';
import { type FakeCall, start, startRaw } from '../v3/testing/fake-calls.ts';
import type { Authorizer, Who } from './caller.ts';
import { maxUnscreenedBytes } from './limits.ts';

const { KV } = services;
const key = Buffer.from('k');

const isKnown = (who: Who) => (who === undefined ? errors.permissionDenied : undefined);
const mayWrite = (who: Who) => (who?.username === 'writer' ? undefined : errors.permissionDenied);

/** A token is a user's name. One that begins with `slow ` is verified in a later turn. */
const auth: Authorizer = {
  enabled: true,
  revision: 1,
  identify(token) {
    const username = token?.replace('slow ', '') ?? 'nobody';
    const who = username === 'nobody' ? undefined : { username, authRevision: 1, proof: 'token' as const };
    return token?.startsWith('slow ') === true ? Promise.resolve(who) : who;
  },
  checkUser: isKnown,
  checkAdmin: isKnown,
  checkUserGet: isKnown,
  checkRoleGet: isKnown,
  checkRead: isKnown,
  checkLease: isKnown,
  checkLeaseList: isKnown,
  checkPut: mayWrite,
  checkDeleteRange: mayWrite,
  checkTxn: mayWrite,
};

type Send = (router: GrpcRouter, padding: Buffer, headers: Record<string, string>) => FakeCall<unknown>;

const txnOf = (op: Partial<RequestOp>): Partial<TxnRequest> => ({ success: [RequestOp.create(op)] });

const REQUESTS: Record<string, Send> = {
  put: (router, value, headers) => start(router, KV.Put, { key, value }, headers),
  'put without a key': (router, value, headers) => start(router, KV.Put, { value }, headers),
  'malformed put': (router, padding, headers) => startRaw(router, KV.Put, padding, headers),
  delete: (router, padding, headers) => start(router, KV.DeleteRange, { key: padding }, headers),
  txn: (router, value, headers) =>
    start(router, KV.Txn, txnOf({ requestPut: PutRequest.create({ key, value }) }), headers),
  'read-only txn': (router, padding, headers) =>
    start(router, KV.Txn, txnOf({ requestRange: RangeRequest.create({ key: padding }) }), headers),
};

for (const isLeader of [true, false]) {
  test(`a put at a ${isLeader ? 'leader' : 'follower'} completes after any earlier write of its connection, and does not overtake it`, async (t) => {
    const trio = new Trio();
    await trio.start();
    t.after(() => trio.stop());
    const { clock } = trio;
    const member = trio.members.find((one) => one.isLeader() === isLeader) ?? assert.fail();
    const router = new GrpcRouter();
    registerV3(router, member, { clock, random: seededRandom(1), electionTimeoutMs: ELECTION_MS, auth });
    const cases = combinations({
      request: Object.keys(REQUESTS),
      bytes: [8, maxUnscreenedBytes + 1],
      token: ['writer', 'reader', 'nobody', 'slow writer', 'slow reader', 'slow nobody'],
      isCancelled: [false, true],
    });
    for (const one of cases) {
      const first = REQUESTS[one.request]!(router, Buffer.alloc(one.bytes, 0xff), { token: one.token });
      const next = start(router, KV.Put, { key, value: Buffer.from('next') }, { token: 'writer' });
      if (one.isCancelled) first.cancel();
      const [earlier, later] = [outcomeOf(first.outcome), outcomeOf(next.outcome)];
      for (let step = 0; !later.isSettled || !(earlier.isSettled || one.isCancelled); step++) {
        assert.ok(step < 100, `no response: ${JSON.stringify(one)}`);
        await clock.advance(10);
      }
      const { value } = later;
      assert.ok(value !== undefined && value.error === undefined, JSON.stringify([one, value?.error]));
      assert.equal(value.response.header?.revision, member.revision(), JSON.stringify(one));
    }
  });
}
