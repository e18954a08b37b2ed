// Runs each recipe and live view against each refusal that passes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, GrpcCode } from '@quorate/base';
import { GrpcError } from '@quorate/wire';
import {
  CLAIM_CHECK_MS,
  MAX_WATCH_BUFFER_BYTES,
  OVERLOADED_START_MS,
  REFUSED_WATCH_MAX_MS,
  RELEASE_TIMEOUT_MS,
} from './common/limits.ts';
import type { Bytes } from './common/range.ts';
import { ERROR_TABLE } from './connection/error-table.ts';
import { NotAppliedError } from './connection/request-error.ts';
import { SCOPE } from './keyspace/scope.ts';
import { follow } from './keyspace/watcher.ts';
import { Keyspace } from './keyspace.ts';
import type { Claim } from './recipes/claim.ts';
import { Election } from './recipes/election.ts';
import { Mutex } from './recipes/mutex.ts';
import { Session } from './recipes/session.ts';
import { type MemoryCluster, refusal, setUp } from './testing/memory-cluster.ts';

const NO_MEMORY = 'etcdserver: not enough memory for another watch';
const canceled = (reason: string): Error => new GrpcError(GrpcCode.FailedPrecondition, reason);

function textsOf(...kinds: string[]): string[] {
  return ERROR_TABLE.filter(({ kind }) => kinds.includes(kind)).flatMap(({ reasons = [], texts = [] }) => [
    ...reasons.map((reason) => errors[reason].message),
    ...texts.filter((text) => typeof text === 'string'),
  ]);
}
const OVERLOADS = [...textsOf('overload'), 'etcdserver: 64 password checks are already waiting; retry later'];
const PASSING = [
  ...OVERLOADS,
  ...textsOf('outage', 'learner', 'storeFull'),
  'there is no connection available',
  'rpc error: code = ResourceExhausted desc = a limit of a later release',
];

type Keys = Keyspace<string, Bytes>;

interface Scene {
  readonly keys: Keys;
  /** Call it when the recipe has noticed the event that it waits for. */
  readonly work: () => void;
  readonly signal: AbortSignal;
  readonly onError: (error: unknown) => void;
}

/** Infinite until the event of the current scene has happened. */
let eventRevision = 0;

/** Each waits until a job is pushed, `r` is deleted, or the holders of `x`, `x/leader` and `two` have left. */
const RECIPES: Record<string, (scene: Scene) => Promise<unknown>> = {
  withLock: ({ keys, work }) => keys.withLock('x', work),
  withLeadership: ({ keys, work }) => keys.withLeadership('x', '', work),
  semaphore: ({ keys, work }) => keys.semaphore('two', 2).withPermit(work),
  lead: ({ keys, work, ...options }) => keys.lead('x', '', work, options).done,
  schedule: ({ keys, work, ...options }) => keys.schedule('x', '* * * * * *', work, options).done,
  consume: ({ keys, work, ...options }) => keys.queue('q').consume(work, options).done,
  take: async ({ keys, work }) => (await keys.queue('q').take()).ack().then(work),
  async keepRegistered({ keys, work, ...options }) {
    const task = keys.keepRegistered('r', '', options);
    const timer = setInterval(() => (task.claim?.token ?? 0) >= eventRevision && work(), 500);
    await task.done.finally(() => clearInterval(timer));
  },
  async liveMap({ keys, work, ...options }) {
    await (await keys.liveMap('x/', options)).waitFor((map) => map.size === 0 && !map.stale).then(work);
  },
  async watchLeader({ keys, work, ...options }) {
    for await (const leader of keys.watchLeader('x', options)) if (leader === undefined) work();
  },
  Mutex: ({ keys, work }) =>
    inSession(keys, (session) => new Mutex(session, keys[SCOPE].key('x')).lock().then(work)),
  Election: ({ keys, work }) =>
    inSession(keys, (session) => new Election(session, keys[SCOPE].key('x')).campaign('').then(work)),
  observe: ({ keys, work, signal }) =>
    inSession(keys, (session) => new Election(session, keys[SCOPE].key('q')).observe(work, signal)),
};

async function inSession(keys: Keys, body: (session: Session) => Promise<void>): Promise<void> {
  await using session = await Session.open(keys[SCOPE].client);
  await body(session);
}

function refuseWatches(cluster: MemoryCluster, error: Error): void {
  cluster.watchRefusal = error;
  for (const watch of [...cluster.watches]) watch.fail(error);
}

let namespaces = 0;

/** Returns what the recipe has reported. Its event happens during the refusal. */
async function survive(
  cluster: MemoryCluster,
  recipe: (scene: Scene) => Promise<unknown>,
  refuse: { readonly before?: () => void; readonly later?: () => void; readonly isLasting?: true },
): Promise<string> {
  const prefix = `${namespaces++}/`;
  const [keys, other] = ['a', 'b'].map((name) => new Keyspace(cluster.connect(name)).namespace(prefix)) as [
    Keys,
    Keys,
  ];
  const { ID: lease } = await other[SCOPE].client.lease.grant(10);
  for (const key of ['x/leader/held', 'two/held', 'two/too'])
    await other.txn().put(key, '', { lease }).commit();
  const stopping = new AbortController();
  const reports: unknown[] = [];
  let works = 0;
  eventRevision = Number.POSITIVE_INFINITY;
  refuse.before?.();
  const running = recipe({
    keys,
    work: () => works++,
    signal: stopping.signal,
    onError: (error) => reports.push(error),
  });
  running.catch(() => {});
  await cluster.pass(100);
  refuse.later?.();
  await cluster.pass(1000);
  assert.equal(works, 0);
  eventRevision = (await other.txn().put('event', '').commit()).revision;
  cluster.revoke(lease);
  cluster.write(`${prefix}r`);
  await other.queue('q').push('');
  await cluster.pass(1000);
  if (refuse.isLasting !== true) cluster.watchRefusal = undefined;
  cluster.intercept = (_request, apply) => apply();
  await cluster.pass(REFUSED_WATCH_MAX_MS + 1000);
  stopping.abort();
  await cluster.expectIdle();
  await running;
  assert.ok(works > 0, 'it works again');
  return [...reports, ...cluster.warnings.splice(0)].join('\n');
}

for (const [name, recipe] of Object.entries(RECIPES)) {
  test(`${name} waits out each passing refusal of its watches, and reports it`, async (t) => {
    const { cluster } = setUp(t);
    const cases = [...PASSING.map((text) => ['before', text] as const), ['later', NO_MEMORY] as const];
    for (const [when, text] of cases) {
      const reports = await survive(cluster, recipe, {
        [when]: () => refuseWatches(cluster, canceled(text)),
      });
      assert.ok(reports.includes(text), `${when}, ${text}: ${reports}`);
    }
  });

  test(`${name} waits out an overloaded member that refuses its requests`, async (t) => {
    const { cluster } = setUp(t);
    // The application opens a session and enqueues it, and gets the errors of those writes.
    const methods = /Mutex|Election|observe/.test(name) ? [/^a range/] : [/^a range/, /^a grant/, /^a txn/];
    for (const [index, text] of OVERLOADS.entries()) {
      const error = new NotAppliedError(new GrpcError(GrpcCode.ResourceExhausted, text));
      await survive(cluster, recipe, { before: () => cluster.fail(methods[index % methods.length]!, error) });
    }
  });
}

// Others wait behind these, so a refusal at one member would otherwise stop the clients of every member.
for (const name of 'withLock withLeadership semaphore lead schedule consume take Mutex Election'.split(' '))
  test(`${name} takes its turn while its watches are refused`, async (t) => {
    const { cluster } = setUp(t);
    const before = (): void => refuseWatches(cluster, canceled(NO_MEMORY));
    await survive(cluster, RECIPES[name]!, { before, isLasting: true });
  });

test('a claim without a watch is kept, and is lost promptly with its key, lease or permission', async (t) => {
  const { cluster, scope } = setUp(t);
  const keys = new Keyspace(scope);
  const losses: [(claim: Claim) => unknown, RegExp][] = [
    [() => cluster.write('k'), /deleted or overwritten/],
    [() => cluster.write('k', 'theirs'), /deleted or overwritten/],
    [
      ({ lease }) => [cluster.write('k'), keys.txn().put('k', '', { lease }).commit()],
      /deleted or overwritten/,
    ],
    [({ lease }) => cluster.keepers.get(lease)!.onLost(), /lease expired/],
    [() => cluster.fail(/range/, refusal('permissionDenied')), /cannot be watched/],
  ];
  refuseWatches(cluster, canceled(NO_MEMORY));
  for (const [lose, reason] of losses) {
    await using claim = await keys.register('k', '');
    cluster.fail(/range/, refusal('tooManyRequests'), 3);
    await cluster.pass(10_000);
    assert.equal(claim.held, true);
    lose(claim);
    await cluster.pass(CLAIM_CHECK_MS);
    assert.match(String(claim.signal.reason), reason);
  }
  assert.equal(cluster.warnings.length, 1);
  await cluster.expectIdle();
});

test('a claim backs off from a refused watch, and stops reading when it is back', async (t) => {
  const { cluster, scope } = setUp(t);
  refuseWatches(cluster, canceled(NO_MEMORY));
  await using claim = await new Keyspace(scope).lock('l');
  await cluster.pass(20 * REFUSED_WATCH_MAX_MS);
  assert.ok(cluster.watchAttempts < 30, `${cluster.watchAttempts} attempts`);
  cluster.watchRefusal = undefined;
  await cluster.pass(REFUSED_WATCH_MAX_MS);
  cluster.requests.length = 0;
  await cluster.pass(10_000);
  assert.deepEqual([claim.held, cluster.watches.size, cluster.requests], [true, 1, []]);
});

test('a view whose buffer overflows resumes after its last event', async (t) => {
  const { cluster, scope } = setUp(t);
  const reader = follow(scope.client, scope.range('k'), { startRevision: 1 });
  cluster.write('k1', 'x'.repeat(MAX_WATCH_BUFFER_BYTES));
  await cluster.pass();
  assert.equal(cluster.watches.size, 0);
  cluster.write('k2', '');
  const seen: string[] = [];
  for await (const { events } of reader) if (seen.push(...events.map(({ kv }) => String(kv?.key))) > 1) break;
  assert.deepEqual(seen, ['k1', 'k2']);
});

test("a mutex waits on an application's wrapper of the client", async (t) => {
  const { cluster, scope } = setUp(t);
  await using session = await Session.open({ ...scope.client });
  cluster.write('l/held', '');
  const locking = new Mutex(session, 'l').lock();
  await cluster.pass();
  cluster.write('l/held');
  await assert.doesNotReject(locking);
});

test('a permanent refusal ends a recipe, and any refusal ends a plain watch', async (t) => {
  const { cluster, scope, onError } = setUp(t);
  const keys = new Keyspace(scope);
  const code = GrpcCode.FailedPrecondition;
  cluster.write('l/held', '');
  refuseWatches(cluster, canceled(NO_MEMORY));
  await assert.rejects(keys.watchKey('k').ready, { name: 'NotAppliedError', code, reason: 'other' });
  for (const message of [
    `rpc error: code = PermissionDenied desc = ${errors.permissionDenied.message}`,
    'unheard of',
  ]) {
    refuseWatches(cluster, canceled(NO_MEMORY));
    const map = await keys.liveMap('m/', { onError });
    const ends = Promise.all([
      assert.rejects(keys.lock('l'), { name: 'GrpcError', code, message }),
      assert.rejects(
        map.waitFor(() => false),
        { name: 'NotAppliedError', code, message },
      ),
    ]);
    await cluster.pass(1000);
    assert.equal(map.stale, true);
    refuseWatches(cluster, canceled(message));
    await Promise.all([ends, cluster.expectIdle()]);
  }
});

test('a first request and a release give up if the overload lasts', async (t) => {
  const { cluster, scope } = setUp(t);
  const keys = new Keyspace(scope);
  const claim = await keys.lock('held');
  const keeper = cluster.keepers.get(claim.lease)!;
  cluster.fail(/./, refusal('tooManyRequests'));
  await Promise.all([
    assert.rejects(keys.lock('l'), { reason: 'tooManyRequests' }),
    assert.rejects(keys.liveMap('m/'), { reason: 'tooManyRequests' }),
    claim.release(),
    cluster.pass(Math.max(OVERLOADED_START_MS, RELEASE_TIMEOUT_MS)),
  ]);
  // The release continues in the background for as long as its lease lasts.
  keeper.isOverdue = true;
  await cluster.expectIdle();
});

test('a refused acknowledgment or release is repeated, so that a job runs once and leaves no keys', async (t) => {
  const { cluster, scope, onError } = setUp(t);
  const queue = new Keyspace(scope).queue('q');
  const handled: string[] = [];
  for (const method of ['txn', 'revoke']) await queue.push(method);
  await using _consumer = queue.consume(
    ({ value }) => [handled.push(value), cluster.fail(new RegExp(value), refusal('tooManyRequests'), 3)],
    { onError },
  );
  await cluster.pass(3000);
  assert.deepEqual([handled, cluster.values('q/claims/')], [['txn', 'revoke'], []]);
});

test('each kind of waiter warns once of a key without a lease, wherever that is in the queue', async (t) => {
  const { cluster, scope } = setUp(t);
  const keys = new Keyspace(scope);
  const waits: ((name: string) => Promise<unknown>)[] = [
    (name) => keys.withLock(name, () => {}),
    (name) => keys.withLeadership(name, '', () => {}),
    (name) => keys.semaphore(name, 2).withPermit(() => {}),
    (name) => inSession(keys, (session) => new Mutex(session, name).lock()),
    (name) => inSession(keys, (session) => new Election(session, name).campaign('')),
  ];
  for (const wait of waits) {
    for (const hasHolder of [false, true]) {
      const name = `users/${namespaces++}`;
      const holder = hasHolder ? await new Keyspace(cluster.connect('b')).lock(name) : undefined;
      for (const field of ['x', 'y']) cluster.write(`${name}/${field}`, 'data');
      const waiting = Promise.all([wait(name), wait(name)]);
      await cluster.pass(100_000);
      for (const field of ['y', 'x']) cluster.write(`${name}/${field}`);
      await Promise.all([holder?.release(), waiting]);
      assert.match(
        cluster.warnings.splice(0).join('\n'),
        new RegExp(`^the key "${name}/[xy]" has no lease.*$`),
      );
    }
  }
  cluster.write('taken/data', '');
  assert.equal(await keys.tryLock('taken'), undefined);
  assert.match(cluster.warnings.join(), /"taken\/data" has no lease/);
});
