import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { errors } from '@quorate/base';
import { until } from '@quorate/base/testing';
import { WatchResponse } from '@quorate/proto';
import { EtcdClient, type Watch } from '../index.ts';
import { FakeMember } from '../testing/fake-member.ts';

const WITH_JWTS = { hasAuth: true, issuesJwts: true };

/** Idle watches of the key `a` on the first of three members. The others have compacted past them. A new stream does not know its member's version yet. */
async function setUp(
  t: TestContext,
  { count = 1, hasAuth = false, issuesJwts = false, version = '3.7.0', isNew = false } = {},
) {
  const members = [new FakeMember(), new FakeMember(), new FakeMember()] as const;
  const [first, ...others] = members;
  const tokens = hasAuth ? new Set<string>() : undefined;
  // Each counts its tokens from another number, so that a new token never equals an expired one.
  for (const [at, member] of members.entries())
    await Object.assign(member, { version, tokens, issuesJwts, issued: 100 * at }).start();
  const client = new EtcdClient({
    endpoints: members.map(({ endpoint }) => endpoint),
    healthCheckIntervalMs: 20,
    ...(hasAuth && { username: 'root', password: 'secret' }),
  });
  t.after(() => {
    client.close();
    for (const member of members) member.stop();
  });
  const responses: WatchResponse[] = [];
  const onResponse = (response: WatchResponse): void => void responses.push(response);
  const watches = Array.from({ length: count }, () =>
    client.watch({ key: Buffer.from('a') }, { onResponse }),
  );
  await until(() => (isNew || first.progressRequests > 0) && watches.every(({ created }) => created));
  for (const { store } of others) Object.assign(store, { revision: 50, compacted: 50 });
  const watch = watches[0] as Watch;
  const values = (): string[] => responses.flatMap(({ events }) => events.map(({ kv }) => `${kv?.value}`));
  const put = (value: string): void => first.store.put(Buffer.from('a'), Buffer.from(value));
  const settle = async (): Promise<void> => {
    for (let roundTrips = 0; roundTrips < 10; roundTrips++) await client.kv.get('b');
  };
  /** Resolves once another member has refused the watches, and the client has had time to see that. */
  const leaveFirst = async (): Promise<void> => {
    first.loseLeader();
    await until(() => others.some(({ calls }) => (calls.get('Range') ?? 0) >= count));
    await settle();
    await until(() => watches.every(({ stale, done }) => stale || done));
  };
  const otherStreams = () => others.flatMap(({ store }) => [...store.streams.keys()]);
  /** Expires the tokens and advances the returned watch, which then tries another member and moves to a new stream there. */
  const rejectReturned = async (): Promise<void> => {
    const [stream] = otherStreams();
    tokens?.clear();
    first.store.put(Buffer.from('c'), Buffer.from('1'));
    await until(() => otherStreams().some((one) => one !== stream));
    await settle();
  };
  return {
    first,
    others,
    tokens,
    client,
    watch,
    watches,
    responses,
    values,
    put,
    settle,
    leaveFirst,
    otherStreams,
    rejectReturned,
  };
}

for (const issuesJwts of [false, true]) {
  test(`a compacted watch returns to its member also if its ${issuesJwts ? 'JWT' : 'token'} has expired`, async (t) => {
    const { tokens, watch, values, put, leaveFirst } = await setUp(t, { hasAuth: true, issuesJwts });
    tokens?.clear();
    await leaveFirst();
    put('1');
    await until(() => values().length > 0 || watch.done);
    assert.deepEqual(values(), ['1'], watch.error?.message);
  });
}

test('a client whose JWT is valid does not log in when its watches move', async (t) => {
  const { first, others, leaveFirst } = await setUp(t, WITH_JWTS);
  const logins = () => [first, ...others].map(({ issued }) => issued);
  const before = logins();
  await leaveFirst();
  assert.deepEqual(logins(), before);
});

test('moving watches whose tokens are all rejected share their logins', async (t) => {
  const { first, others, watches } = await setUp(t, { count: 100, hasAuth: true, issuesJwts: true });
  const logins = () => others[0].issued + others[1].issued;
  const before = logins();
  for (const member of others) member.watchRefusal = errors.invalidAuthToken;
  first.loseLeader();
  await until(() => watches.every(({ done }) => done));
  assert.ok(logins() - before < watches.length, `${logins() - before} logins`);
});

test('a returned watch whose JWT is rejected keeps its place, and its neighbor keeps its stream', async (t) => {
  const { client, watch, values, put, leaveFirst, otherStreams, rejectReturned } = await setUp(t, WITH_JWTS);
  await leaveFirst();
  const later = client.watch({ key: Buffer.from('b') }, { onResponse: () => {} });
  await until(() => later.created);
  const [stream] = otherStreams();
  await rejectReturned();
  put('1');
  await until(() => values().length > 0 || watch.done);
  assert.deepEqual(values(), ['1'], watch.error?.message);
  assert.ok(otherStreams().includes(stream!));
});

test('a returned watch keeps its place when two JWTs in a row are rejected', async (t) => {
  const { first, others, tokens, watch, values, put, settle, leaveFirst, otherStreams } = await setUp(
    t,
    WITH_JWTS,
  );
  await leaveFirst();
  const seen = new Set(otherStreams());
  for (const { store } of others) {
    const range = store.range.bind(store);
    // The watch reads before it is created, so the second stream's token expires just too early.
    store.range = (request) => {
      const before = seen.size;
      for (const stream of store.streams.keys()) seen.add(stream);
      if (before === 1 && seen.size === 2) tokens?.clear();
      return range(request);
    };
  }
  tokens?.clear();
  first.store.put(Buffer.from('c'), Buffer.from('1'));
  await until(() => seen.size === 3);
  await settle();
  put('1');
  await until(() => values().length > 0 || watch.done);
  assert.deepEqual(values(), ['1'], watch.error?.message);
});

test('a returned watch that has changed streams for its JWT resumes there, or ends with its cancellation', async (t) => {
  for (const end of ['resume', 'cancel']) {
    const { first, others, client, watch, values, leaveFirst, rejectReturned } = await setUp(t, WITH_JWTS);
    await leaveFirst();
    await rejectReturned();
    assert.equal(first.store.streams.size, 1);
    if (end === 'cancel') watch.cancel();
    else {
      for (const { store } of others) store.compacted = 0;
      first.breakStreams();
      await client.kv.put('a', '1');
      await until(() => values().length > 0 || watch.done);
      assert.deepEqual(values(), ['1'], watch.error?.message);
    }
    await until(() => first.store.streams.size === 0);
  }
});

test('returned watches of two streams each resume on their own', async (t) => {
  const { first, others, tokens, client, watch, values, settle, leaveFirst } = await setUp(t, WITH_JWTS);
  const events: number[] = [];
  // It does not advance with the other, so only that one is rejected.
  const neighbor = client.watch(
    { key: Buffer.from('a'), startRevision: 10 },
    { onResponse: (response) => void events.push(response.events.length) },
  );
  await until(() => neighbor.created);
  await leaveFirst();
  const streams = () => others.flatMap(({ store }) => [...store.streams.values()]);
  const oldTokens = [...tokens!];
  tokens?.clear();
  first.store.put(Buffer.from('c'), Buffer.from('1'));
  await until(() => streams().length === 2);
  await settle();
  for (const token of oldTokens) tokens?.add(token);
  for (const { store } of others) store.compacted = 0;
  first.breakStreams();
  await until(() => !watch.stale && !neighbor.stale);
  assert.deepEqual(
    streams().map(({ size }) => size),
    [1, 1],
  );
  await client.kv.put('a', '1');
  await settle();
  assert.deepEqual([values(), events], [['1'], [1]]);
});

test('a watch whose JWT is rejected gets no progress that nobody has requested', async (t) => {
  const { first, others, tokens, responses, settle } = await setUp(t, WITH_JWTS);
  for (const { store } of others) Object.assign(store, { revision: 1, compacted: 0 });
  tokens?.clear();
  first.loseLeader();
  await until(() => others.some(({ progressRequests }) => progressRequests > 0));
  await settle();
  assert.deepEqual(responses, []);
});

test('a request for progress follows a watch whose JWT is rejected', async (t) => {
  const { first, others, tokens, client, responses } = await setUp(t, WITH_JWTS);
  let hasAsked = false;
  for (const { store } of others) {
    Object.assign(store, { revision: 1, compacted: 0 });
    const range = store.range.bind(store);
    store.range = (request) => {
      if (!hasAsked && store.streams.size > 0) {
        hasAsked = true;
        tokens?.clear();
        client.requestProgress();
      }
      return range(request);
    };
  }
  first.loseLeader();
  await until(() => responses.length > 0);
  assert.deepEqual([responses[0]?.header?.revision, responses[0]?.canceled], [1, false]);
});

test('a watch gets progress after a neighbor has ended as compacted', async (t) => {
  const { first, client, responses } = await setUp(t);
  Object.assign(first.store, { revision: 50, compacted: 40 });
  const neighbor = client.watch({ key: Buffer.from('b'), startRevision: 1 }, { onResponse: () => {} });
  await until(() => neighbor.done);
  client.requestProgress();
  await until(() => responses.length > 0);
  assert.deepEqual([responses[0]?.header?.revision, responses[0]?.canceled], [50, false]);
});

test('a watch gets progress after a neighbor has returned to its former stream', async (t) => {
  const { client, watch, leaveFirst } = await setUp(t);
  await leaveFirst();
  const revisions: number[] = [];
  const later = client.watch(
    { key: Buffer.from('b') },
    { onResponse: ({ header }) => void revisions.push(header!.revision) },
  );
  await until(() => later.created);
  client.requestProgress();
  await until(() => revisions.length > 0);
  assert.deepEqual([revisions, watch.done], [[50], false]);
});

test('a returned watch that is compacted on its former stream too is canceled there, and ends once', async (t) => {
  const { first, watches, responses, settle, leaveFirst } = await setUp(t, { count: 2 });
  await leaveFirst();
  const [[stream, running] = assert.fail()] = first.store.streams;
  const [watchId = 0] = running.keys();
  stream.send(WatchResponse.encode(WatchResponse.create({ watchId, canceled: true, compactRevision: 9 })));
  await until(() => !running.has(watchId));
  await settle();
  assert.deepEqual(
    responses.map(({ compactRevision }) => compactRevision),
    [9],
  );
  assert.deepEqual(
    watches.map(({ done }) => done),
    [true, false],
  );
});

test('a returned watch stays with its member when the client leaves a second one', async (t) => {
  const { others, watch, values, put, settle, leaveFirst } = await setUp(t);
  await leaveFirst();
  const [second, third] = others[0].store.streams.size > 0 ? others : [others[1], others[0]];
  second.loseLeader();
  await until(() => third.store.streams.size > 0 || watch.done);
  await settle();
  put('1');
  await until(() => values().length > 0 || watch.done);
  assert.deepEqual(values(), ['1'], watch.error?.message);
});

test('a returned watch gets the progress that the application requests', async (t) => {
  const { client, responses, leaveFirst } = await setUp(t);
  await leaveFirst();
  client.requestProgress();
  await until(() => responses.length > 0);
  assert.deepEqual([responses[0]?.header?.revision, responses[0]?.canceled], [1, false]);
});

for (const hasAuth of [false, true]) {
  test(`a watch that returns to a new stream gets progress and advances${hasAuth ? ', also if the token has expired' : ''}`, async (t) => {
    const { first, tokens, client, watch, responses, leaveFirst } = await setUp(t, { hasAuth, isNew: true });
    tokens?.clear();
    await leaveFirst();
    client.requestProgress();
    await until(() => responses.length > 0);
    assert.deepEqual([responses[0]?.header?.revision, responses[0]?.canceled], [1, false]);
    first.store.revision = 50;
    await until(() => !watch.stale || watch.done);
    await until(() => first.store.streams.size === 0);
    assert.equal(watch.error, undefined);
  });
}

for (const isNew of [false, true]) {
  test(`an idle watch does not wait for a member without ordered progress (${isNew ? 'new' : 'old'} stream)`, async (t) => {
    const { first, watch, settle } = await setUp(t, { version: '3.5.12', isNew: true });
    if (!isNew) await until(() => first.calls.has('Status')).then(settle);
    first.loseLeader();
    await until(() => watch.done);
    assert.deepEqual([watch.error?.message, first.progressRequests], [errors.compacted.message, 0]);
  });
}

test('watches that return together share their progress requests, because each response costs a pass over all', async (t) => {
  const { first, leaveFirst } = await setUp(t, { count: 640 });
  await leaveFirst();
  assert.ok(first.progressRequests < 160, `${first.progressRequests} requests`);
});

test('a watch that is refused elsewhere does not collect the events of its former member without limit', async (t) => {
  const { first, others, watch, put } = await setUp(t);
  const [stream] = first.store.streams.keys();
  first.loseLeader();
  // The client may come back to the first member with another stream.
  for (const member of [first, ...others]) member.streamFailure = errors.stopped;
  await until(() => watch.stale && others.some(({ calls }) => calls.has('Range')));
  for (let megabytes = 0; megabytes < 8; megabytes++) put('x'.repeat(2 ** 20));
  await until(() => !first.store.streams.has(stream!));
});

test('a returned watch that its member cancels for its token runs on one stream afterwards', async (t) => {
  const { first, others, client, watch, values, leaveFirst } = await setUp(t, { hasAuth: true });
  client.watch({ key: Buffer.from('b'), startRevision: 50 }, { onResponse: () => {} });
  await until(() => [...first.store.streams.values()][0]?.size === 2);
  await leaveFirst();
  for (const { store } of others) store.compacted = 0;
  for (const [stream, watches] of first.store.streams) {
    const [watchId = 0] = watches.keys();
    watches.delete(watchId);
    const cancelReason = errors.invalidAuthToken.message;
    stream.send(WatchResponse.encode(WatchResponse.create({ watchId, canceled: true, cancelReason })));
  }
  await until(() => !watch.stale);
  for (const value of ['1', '2']) {
    await client.kv.put('a', value);
    const polls = first.progressRequests;
    await until(() => first.progressRequests > polls);
  }
  assert.deepEqual(values(), ['1', '2']);
  const running = others.flatMap(({ store }) =>
    [...store.streams.values()].flatMap((one) => [...one.values()]),
  );
  assert.equal(running.filter(({ key }) => `${key}` === 'a').length, 1);
});

test('the stream on the former member ends with its last watch, and with the client', async (t) => {
  for (const end of ['cancel', 'close']) {
    const { first, client, watch, leaveFirst } = await setUp(t);
    await leaveFirst();
    const polls = first.progressRequests;
    if (end === 'cancel') watch.cancel();
    else client.close();
    await until(() => first.store.streams.size === 0);
    assert.ok(first.progressRequests <= polls + 1);
  }
});

test('a returned watch gets the events that its member has sent in its absence', async (t) => {
  const { first, others, watch, values, put } = await setUp(t);
  const held: (() => void)[] = [];
  for (const member of others) member.held = held;
  first.loseLeader();
  await until(() => others.some(({ store }) => store.streams.size > 0));
  put('1');
  const polls = first.progressRequests;
  await until(() => first.progressRequests > polls);
  for (const member of others) member.held = undefined;
  for (const call of held) call();
  await until(() => values().length > 0 || watch.done);
  assert.deepEqual(values(), ['1'], watch.error?.message);
});

test('a watch that has advanced elsewhere does not return, because it would repeat events', async (t) => {
  const { first, others, watch, values, put } = await setUp(t);
  for (const { store } of others) Object.assign(store, { revision: 1, compacted: 0 });
  first.loseLeader();
  await until(() => others.some(({ store }) => [...store.streams.values()][0]?.size === 1));
  put('1');
  for (const { store } of others) store.put(Buffer.from('a'), Buffer.from('1'));
  await until(() => values().length > 0);
  for (const member of others) {
    Object.assign(member.store, { revision: 50, compacted: 50 });
    member.breakStreams();
  }
  await until(() => watch.done || values().length > 1);
  assert.deepEqual(values(), ['1']);
});
