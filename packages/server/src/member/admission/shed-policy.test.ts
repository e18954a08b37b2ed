import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SICK_CAUSES, type Sickness } from '../../contracts/fitness.ts';
import { type CallKind, type ClientKind, type Condition, clientKindOf, shedPolicy } from './shed-policy.ts';

const STREAMS: CallKind[] = ['new-watch', 'open-watch', 'new-keep-alive', 'open-keep-alive'];
const KINDS: CallKind[] = [...STREAMS, 'new-request', 'waiting-request', 'new-login', 'waiting-login'];

/** The verdicts that occur for any cause, whether or not the call requires a leader. */
function verdicts(client: ClientKind, kinds: CallKind[], given: Partial<Sickness>): string[] {
  const all = SICK_CAUSES.flatMap((cause) => {
    const sickness: Sickness = {
      cause,
      othersServe: 'likely',
      isLasting: true,
      ...given,
    };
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
  assert.deepEqual(verdicts('go', KINDS, { cause: 'disk-stalled', isLasting: false, isEnding: true }), [
    'offer',
    'wait',
  ]);
});

test('a retrying client is sent away with the calls that would fare better elsewhere', () => {
  const sick = (more: Partial<Sickness>): Condition => ({
    sickness: {
      cause: 'disk-stalled',
      othersServe: 'likely',
      isLasting: false,
      ...more,
    },
  });
  // The first letter of the verdict on each of KINDS, without and with `hasleader`.
  for (const [condition, expected] of [
    [{ sickness: undefined }, 'wwwwwwww wwwwwwww'],
    [{ sickness: undefined, isOutOfTouch: true, lacksLeader: true }, 'wwrrwwwr wworwwwr'],
    [sick({}), 'owwrrror orwrrror'],
    [sick({ cause: 'disk-full' }), 'wwwwowow wwwwowow'],
    [sick({ cause: 'disk-full', isLasting: true }), 'orwrrror orwrrror'],
    [{ ...sick({ cause: 'no-leader', isEnding: true }), lacksLeader: true }, 'owrrrror orwworor'],
    [{ ...sick({ othersServe: 'doubtful' }), lacksLeader: true }, 'wwwwrwww wwwwwwww'],
  ] as const) {
    const found = [false, true].map((requiresLeader) =>
      KINDS.map((kind) => shedPolicy(condition, { client: 'quorate', kind, requiresLeader })[0]).join(''),
    );
    assert.equal(found.join(' '), expected, JSON.stringify(condition));
  }
});

test('grpc-js is refused late, and only while the others probably serve and this member does not', () => {
  assert.deepEqual(verdicts('grpc-js', ['new-request'], {}), ['refuse-late']);
  for (const given of [
    { isEnding: true },
    { othersServe: 'doubtful' },
    { cause: 'disk-full', isLasting: false },
  ] as const)
    assert.deepEqual(verdicts('grpc-js', KINDS, given), ['wait']);
});

test('a client is recognized by its headers', () => {
  const clients: Record<ClientKind, Record<string, string>> = {
    quorate: { 'quorate-retries': 'true' },
    go: { 'user-agent': 'grpc-go/1', 'client-api-version': '3.5' },
    other: { 'user-agent': 'grpc-go/1' },
    'grpc-js': { 'user-agent': 'grpc-node-js/1' },
    'grpc-java': { 'user-agent': 'grpc-java-netty/1' },
  };
  for (const [kind, headers] of Object.entries(clients))
    assert.equal(clientKindOf({ path: '', header: (name) => headers[name] }), kind);
});
