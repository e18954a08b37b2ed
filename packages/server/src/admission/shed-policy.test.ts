import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SICK_REASONS, type Sickness } from '../contracts/fitness.ts';
import { type CallKind, type ClientKind, shedPolicy } from './shed-policy.ts';

const STREAMS: CallKind[] = ['new-watch', 'open-watch', 'new-keep-alive', 'open-keep-alive'];
const KINDS: CallKind[] = [...STREAMS, 'new-request', 'waiting-request', 'new-login', 'waiting-login'];

/** The verdicts that occur for any reason, whether or not the call requires a leader. */
function verdicts(client: ClientKind, kinds: CallKind[], given: Partial<Sickness>): string[] {
  const all = SICK_REASONS.flatMap((reason) => {
    const sickness: Sickness = { reason, othersServe: 'likely', isLasting: true, ...given };
    return kinds.flatMap((kind) =>
      [false, true].map((requiresLeader) => shedPolicy({ sickness }, { client, kind, requiresLeader })),
    );
  });
  return [...new Set(all)].sort();
}

test('every call waits if the others are no better off', () => {
  for (const client of ['go', 'quorate', 'grpc-js', 'grpc-java', 'other'] as const)
    assert.deepEqual(verdicts(client, KINDS, { othersServe: 'no' }), ['wait']);
});

test('a client that is not known to retry is never refused, and is drained only in a lasting sickness', () => {
  assert.deepEqual(verdicts('other', KINDS, { isLasting: false }), ['wait']);
  assert.deepEqual(verdicts('other', KINDS, {}), ['drain', 'wait']);
});

test('jetcd is never refused, and grpc-js keeps its streams', () => {
  assert.deepEqual(verdicts('grpc-java', KINDS, {}), ['drain-and-delay', 'wait']);
  assert.deepEqual(verdicts('grpc-js', STREAMS, {}), ['wait']);
});

test('once a stall is over, a client with no other endpoint is served', () => {
  assert.deepEqual(verdicts('go', KINDS, { reason: 'disk-stalled', isLasting: false, isEnding: true }), [
    'offer',
    'wait',
  ]);
});
