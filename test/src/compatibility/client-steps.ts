// The client calls of the seeded sequence. Each step's results and number of writes must not depend on timing.
import type { Steps, User } from './transcript.ts';

const TTL = { ttlSeconds: 600 };

async function collect<T>(items: AsyncIterable<T>, limit = Number.POSITIVE_INFINITY): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) if (found.push(item) >= limit) break;
  return found;
}

/** Starts the calls in one turn. @returns the result or the error of each */
const overlap = (...calls: (() => unknown)[]): Promise<unknown> =>
  Promise.allSettled(calls.map(async (call) => call()));

/** Starts each call when the one before has ended. @returns the result or the error of each */
async function inTurn(...calls: (() => unknown)[]): Promise<unknown[]> {
  const outcomes = [];
  for (const call of calls) outcomes.push(await overlap(call));
  return outcomes;
}

/** One of the three kinds of write that take `ttlSeconds`. */
function writeWithTtl({ etcd, other, pick, unique }: User, key: string): Promise<unknown> {
  const [client, value] = [pick(etcd, other), unique()];
  return pick<() => Promise<unknown>>(
    () => client.put(key, value, TTL),
    () => client.update(key, () => value, TTL),
    () => client.txn().put(key, value, TTL).commit(),
  )();
}

export const CLIENT_STEPS: Steps = {
  put: ({ etcd, key, unique, pick }) => etcd.put(key(), pick(unique(), '', 'ä €')),
  get: ({ etcd, key, pick }) =>
    (pick(true, false) ? etcd : etcd.bytes()).get(key(), { serializable: pick(true, false) }),
  entry: ({ etcd, key }) => etcd.entry(key()),
  list: ({ etcd, pick }) =>
    collect(
      etcd.namespace('k/').list(pick('', 'a/'), {
        limit: pick(2, undefined),
        reverse: pick(true, false),
        pageSize: pick(1, 10),
      }),
    ),
  'getAll and count': ({ etcd }) =>
    overlap(
      () => etcd.getAll('k/'),
      () => etcd.count('k/b/'),
    ),
  delete: ({ etcd, key }) => etcd.delete(key()),
  deletePrefix: ({ etcd, pick }) => etcd.deletePrefix(pick('k/a/', 'k/once/')),
  txn: ({ etcd, key, unique, pick }) =>
    etcd
      .txn()
      .if(
        key(),
        pick('version', 'createRevision', 'modRevision'),
        pick('==', '!=', '<', '>'),
        pick(0, 2, 300),
      )
      .put(key(), unique())
      .get(key())
      .else()
      .get(key())
      .delete(key())
      .commit(),
  stm: ({ etcd, key }) => etcd.stm(async (tx) => tx.put(key(), (await tx.get(key())) ?? 'none')),
  json: ({ etcd, key, unique }) => {
    const [json, name] = [etcd.json(), key()];
    return inTurn(
      () => json.get(name),
      () => json.put(name, { list: [unique(), null] }),
      () => json.get(name),
    );
  },
  'kv.range': ({ etcd, pick }) =>
    etcd.kv.range({
      key: 'k/',
      rangeEnd: 'k0',
      limit: pick(0, 3),
      sortOrder: pick(0, 1, 2),
      sortTarget: pick(0, 2, 3),
      keysOnly: pick(true, false),
    }),
  'kv.put': ({ etcd, key, unique, pick }) =>
    inTurn(() => etcd.kv.put(key(), unique(), { prevKv: true, ignoreLease: pick(true, false) })),
  'kv.deleteRange': ({ etcd, key }) => etcd.kv.deleteRange({ key: key(), prevKv: true }),

  'invalid calls': ({ etcd, key }) =>
    inTurn(
      () => etcd.put('', 'empty key'),
      () => etcd.put(key(), 7 as never),
      () => etcd.put(key(), 'x', { lease: 1n }),
      () => etcd.put(key(), 'x', { ttlSeconds: 0 }),
      () => etcd.put(key(), 'x', { ...TTL, lease: 1n }),
      () => etcd.put(key(), 'x', { signal: AbortSignal.abort() }),
      () => etcd.put(key(), Buffer.alloc(1_700_000)),
      () => etcd.get(key(), { revision: 1e9 }),
      () => etcd.deletePrefix(''),
      () => etcd.txn().put('k/a/1', '').put('k/a/1', '').commit(),
      () => etcd.auth.userGet('nobody'),
      () => etcd.cluster.memberPromote(1n),
    ),

  async history({ etcd, key, unique }) {
    const name = key();
    const revision = await etcd.put(name, unique());
    await etcd.put(name, unique());
    const reads = [
      () => etcd.get(name, { revision }),
      () => collect(etcd.watchKey(name, { startRevision: revision }), 2),
    ];
    return inTurn(...reads, () => etcd.kv.compact({ revision: revision + 1, physical: true }), ...reads);
  },

  async lease({ etcd, key, unique }) {
    const [{ ID: lease, TTL: granted }, name] = [await etcd.lease.grant(600), key()];
    return inTurn(
      () => granted,
      () => etcd.put(name, unique(), { lease }),
      () => etcd.update(name, unique),
      () => etcd.entry(name),
      () => etcd.lease.keepAliveOnce(lease),
      () => etcd.lease.revoke(lease),
      () => etcd.lease.revoke(lease),
      () => etcd.lease.timeToLive(lease),
    );
  },

  async 'first write with ttlSeconds'(user) {
    const key = `k/once/${user.unique()}`;
    const result = await writeWithTtl(user, key);
    const entry = await user.etcd.entry(key);
    const { grantedTTL, keys } = await user.etcd.lease.timeToLive(entry?.lease ?? 0n, true);
    return [result, entry, grantedTTL, keys];
  },

  async lock({ etcd, other, key, unique }) {
    const lock = await etcd.lock('lock');
    const uses = [() => [lock.token, lock.held], () => etcd.txn().ifHeld(lock).put(key(), unique()).commit()];
    return inTurn(
      ...uses,
      () => other.tryLock('lock'),
      () => lock.release(),
      ...uses,
    );
  },

  async election({ etcd, other, unique }) {
    const claim = await etcd.campaign('election', unique());
    const leader = async (): Promise<unknown> => (await other.leader('election'))?.value;
    return inTurn(
      leader,
      () => claim.update(unique()),
      leader,
      () => claim.release(),
      leader,
    );
  },

  async 'lost registration'({ etcd, other, key, unique }) {
    const claim = await etcd.register(key(), unique());
    await other.lease.revoke(claim.lease);
    await claim.ended;
    return inTurn(
      () => [claim.held, claim.signal.reason],
      () => claim.update(unique()),
    );
  },

  async queue({ etcd, unique }) {
    const queue = etcd.queue(unique());
    await queue.push(unique());
    await (await queue.take()).release();
    const job = await queue.take();
    return inTurn(
      () => [job.value, job.deliveries, job.claim.token],
      () => queue.size(),
      () => job.ack(),
      () => queue.size(),
    );
  },

  async 'live map'({ etcd, other, key, unique }) {
    const map = await etcd.liveMap('k/');
    const revision = await other.put(key(), unique());
    await map.waitFor(() => map.revision >= revision);
    const entries = [...map];
    map.close();
    return entries;
  },

  v2: ({ v2: { keys }, key, unique, pick }) =>
    inTurn(
      () =>
        keys.set(
          key(),
          unique(),
          pick({}, { prevExist: true }, { prevExist: false }, { prevValue: 'other' }),
        ),
      () => keys.get(pick(key(), 'k'), { recursive: true, sorted: true }),
      () => keys.delete(pick(key(), 'k')),
    ),

  'overlapping writes': ({ etcd, key, unique, pick }) => {
    const name = key();
    const writes = [
      () => etcd.put(name, unique()),
      () => etcd.kv.put(name, unique(), { prevKv: true }),
      () => etcd.delete(name),
      () => etcd.txn().ifAbsent(name).put(name, unique()).else().get(name).commit(),
    ];
    return overlap(...Array.from({ length: 6 }, () => pick<() => unknown>(...writes)));
  },

  'overlapping updates': ({ etcd }) => {
    const increment = (): Promise<number> =>
      etcd.json<number>().update('k/counter', (count = 0) => count + 1);
    return Promise.all([increment(), increment(), increment()]).then((counts) =>
      counts.sort((a, b) => a - b),
    );
  },

  'a write during an update': ({ etcd, other, key, unique, pick }) => {
    const name = key();
    const seen: unknown[] = [];
    const change = async (value: string | undefined): Promise<string> => {
      if (seen.push(value) === 1) await other.put(name, unique());
      return unique();
    };
    return inTurn(
      () => etcd.update(name, change, { maxAttempts: pick(1, 2) }),
      () => seen,
    );
  },

  async 'overlapping locks'({ etcd, other, key, unique }) {
    const first = await etcd.lock('lock');
    const [name, value] = [key(), unique()];
    const second = other.withLock('lock', async ({ token }) => [token, await other.get(name)]);
    await collect(etcd.watchPrefix('lock/', { startRevision: first.token + 1 }), 1);
    await etcd.put(name, value);
    await first.release();
    return second;
  },
};

/** Writes with `ttlSeconds` to a key that such a write has given a lease. */
export const TTL_REWRITES: Steps = {
  'rewrite with ttlSeconds': (user) => {
    const key = user.key();
    return inTurn(
      () => writeWithTtl(user, key),
      () => user.etcd.entry(key),
    );
  },

  'overlapping rewrites with ttlSeconds': ({ etcd, key, unique }) => {
    const name = key();
    const put = (): Promise<number> => etcd.put(name, unique(), TTL);
    return inTurn(
      () => overlap(put, put, put),
      () => etcd.entry(name),
    );
  },

  async 'a former owner revokes its lease'({ etcd, other, unique }) {
    const key = `k/${unique()}`;
    for (let writes = 0; writes < 3; writes++) await etcd.put(key, 'former owner', TTL);
    const former = await etcd.entry(key);
    for (let writes = 0; writes < 2; writes++) await other.put(key, 'successor', TTL);
    await etcd.lease.revoke(former?.lease ?? 0n);
    return other.get(key);
  },
};
