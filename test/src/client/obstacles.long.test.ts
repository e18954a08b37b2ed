// Every background task meets every obstacle, with and without `onError`: it works or says why not, and does not flood.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type ClientOptions, EtcdClient, PermissionType, prefixRange } from '@quorate/client';
import { TestCluster } from '../harness/cluster.ts';
import { GO_ETCD, missing } from '../harness/tools.ts';
import { enableAuth, Network, QUICK_MEMBER, ROOT, until } from './servers.ts';

interface Task {
  /** Calls `work` on each sign of progress. Rejects only with what the application would be thrown. */
  start(
    etcd: EtcdClient,
    name: string,
    work: () => unknown,
    options: { onError?: (error: unknown) => void },
  ): Promise<unknown>;
  /** Gives the task something to do. */
  prod(admin: EtcdClient, name: string): Promise<unknown>;
}

const ignore = (): void => {};
const write: Task['prod'] = (admin, name) => admin.put(name, '');
const depose: Task['prod'] = (admin, name) => admin.deletePrefix(name);

const TASKS = {
  consume: {
    start: (etcd, name, work, options) => etcd.queue(name).consume(work, options).done.catch(ignore),
    prod: (admin, name) => admin.queue(name).push(''),
  },
  schedule: {
    start: (etcd, name, work, options) =>
      etcd.schedule(name, '* * * * * *', work, options).done.catch(ignore),
    prod: async () => {},
  },
  lead: {
    start: (etcd, name, work, options) => etcd.lead(name, '', work, options).done.catch(ignore),
    prod: depose,
  },
  keepRegistered: {
    start(etcd, name, work, options) {
      const task = etcd.keepRegistered(name, '', options);
      const timer = setInterval(() => task.claim && work(), 50);
      return task.done.catch(ignore).finally(() => clearInterval(timer));
    },
    prod: depose,
  },
  liveMap: {
    async start(etcd, name, onChange, options) {
      const map = await etcd.liveMap(name, { ...options, onChange });
      await map.waitFor(() => false).catch(ignore);
    },
    prod: write,
  },
  watch: {
    async start(etcd, name, work, options) {
      for await (const _ of etcd.watchKey(name, { ...options, startRevision: 1 })) await work();
    },
    prod: write,
  },
} satisfies Record<string, Task>;

interface Scene {
  readonly t: TestContext;
  readonly cluster: TestCluster;
  readonly admin: EtcdClient;
  readonly app: EtcdClient;
  readonly network: Network;
}

/** A report, progress after the obstacle has come, or a quiet end. */
type Outcome = RegExp | 'works' | 'ends';

interface Obstacle {
  /** Comes before the tasks start, or once they all work. */
  readonly before?: (scene: Scene) => unknown;
  readonly after?: (scene: Scene) => unknown;
  readonly hangs?: true;
  /** The obstacle affects the whole cluster, so it needs its own. */
  readonly own?: { readonly size: number; readonly args: readonly string[] };
  readonly expected: { readonly all: Outcome } & Partial<Record<keyof typeof TASKS, Outcome>>;
}

const disconnect = ({ network }: Scene): void => void network.outage(() => new Promise(ignore));
const READERS_WORK = { liveMap: 'works', watch: 'works' } as const;

const OBSTACLES: Record<string, Obstacle> = {
  'no connection': { before: disconnect, expected: { all: /network is down/ } },
  'a lost connection': { after: disconnect, expected: { all: /network is down/ } },
  'a lost quorum': {
    own: { size: 2, args: [] },
    after: ({ cluster }) => cluster.members[1]?.end('SIGKILL'),
    expected: { all: /no leader|does not respond|timed out/ },
  },
  'a refused login': {
    after: ({ t, admin, network }) => network.outage(() => admin.auth.userChangePassword(t.name, 'other')),
    expected: { all: /authentication failed/ },
  },
  'a revoked permission': {
    after: ({ t, admin, network }) => network.outage(() => admin.auth.userRevokeRole(t.name, 'app')),
    expected: { all: /permission denied/ },
  },
  'a full store': {
    own: { size: 1, args: ['--quota-backend-bytes=1000000'] },
    async before({ admin }) {
      const fill = async (): Promise<void> => {
        // A committed value counts in whole pages, rounded down. Another size would shrink at the commit, which can disarm the alarm.
        for (let key = 0; key < 1000; key++) await admin.put(`large/${key}`, Buffer.alloc(16_384));
      };
      await assert.rejects(fill, { reason: 'noSpace' });
      await until('the alarm', async () => (await admin.maintenance.alarmList()).alarms.length > 0);
    },
    expected: { all: /space exceeded/, ...READERS_WORK },
  },
  'a full prefix': {
    before: ({ admin }) =>
      assert.rejects(async () => {
        for (let key = 0; key <= 10; key++) await admin.put(`ours/a full prefix/${key}`, '');
      }),
    expected: { all: /prefix quota exceeded/, consume: 'works', ...READERS_WORK },
  },
  'a hung handler': {
    hangs: true,
    after: ignore,
    expected: {
      all: /has not returned/,
      schedule: /skipped .* still running/,
      keepRegistered: 'works',
      liveMap: 'works',
    },
  },
  'a closed client': { before: ({ app }) => app.close(), expected: { all: /client is closed/ } },
  'a client that closes': { after: ({ app }) => app.close(), expected: { all: 'ends' } },
};

const CLOCK_JUMP: Obstacle = {
  async after({ t, admin }) {
    const { now } = Date;
    const { mock } = t.mock.method(Date, 'now', () => now() + 8 * 3_600_000);
    await until('ticks in the future', async () => {
      const records = [...(await admin.getAll(`ours/${t.name}/`))].filter(([key]) => key.endsWith('/last'));
      return records.every(([, value]) => Date.parse(value.slice(0, 24)) > now());
    });
    // The watchdog's timer is due before this one.
    await delay(1100);
    mock.restore();
  },
  expected: { all: 'works', consume: /clock was set back/ },
};

/** These reports, and no others, are warnings even with `onError`. */
const NO_FAILURE = /has not returned|TicksSkippedError|clock was set back/;

const warnings: string[] = [];
process.removeAllListeners('warning').on('warning', ({ message }) => warnings.push(message));

type Kind = 'ours' | 'go';

function connect(t: TestContext, { members }: TestCluster, options: Partial<ClientOptions>): EtcdClient {
  const client = new EtcdClient({
    endpoints: members.slice(0, 1).map(({ clientURL }) => clientURL),
    ...options,
  });
  t.after(() => client.close());
  return client;
}

async function startCluster(
  t: TestContext,
  kind: Kind,
  { size, args }: NonNullable<Obstacle['own']>,
): Promise<TestCluster> {
  const cluster = await TestCluster.start({
    kinds: Array(size).fill(kind),
    args: [...(size === 1 ? QUICK_MEMBER.args : []), '--bcrypt-cost=4', ...args],
  });
  t.after(() => cluster.dispose());
  return cluster;
}

async function sharedCluster(t: TestContext, kind: Kind): Promise<TestCluster> {
  const cluster = await startCluster(t, kind, {
    size: 1,
    args: kind === 'ours' ? ['--prefix-quota=ours/a full prefix/=10keys'] : [],
  });
  const admin = connect(t, cluster, ROOT);
  await admin.auth.roleAdd('app');
  await admin.auth.roleGrantPermission('app', { permType: PermissionType.READWRITE, ...prefixRange(kind) });
  for (const name of [...Object.keys(OBSTACLES), 'a clock jump']) {
    await admin.auth.userAdd({ name, password: 'app' });
    await admin.auth.userGrantRole(name, 'app');
  }
  await enableAuth(admin);
  return cluster;
}

async function cross(t: TestContext, kind: Kind, shared: TestCluster, obstacle: Obstacle): Promise<void> {
  const { own, before, after, expected } = obstacle;
  const cluster = own === undefined ? shared : await startCluster(t, kind, own);
  const network = new Network();
  const admin = connect(t, cluster, own === undefined ? ROOT : {});
  const app = connect(t, cluster, {
    ...(own === undefined && { username: t.name, password: 'app' }),
    dial: network.dial,
  });
  const scene = { t, cluster, admin, app, network };
  const cells = Object.entries(TASKS).flatMap(([method, task]: [string, Task]) =>
    ['onError', 'warning'].map((sink) => ({
      task,
      sink,
      name: `${kind}/${t.name}/${method} ${sink}`,
      outcome: expected[method as keyof typeof TASKS] ?? expected.all,
      errors: [] as string[],
      works: false,
      ends: false,
    })),
  );
  for (const { task, name } of cells) await task.prod(admin, name);
  await before?.(scene);
  const startMs = performance.now();
  for (const cell of cells) {
    const onError = (error: unknown): unknown => cell.errors.push(String(error));
    const work = (): unknown => {
      cell.works = true;
      // Never acknowledging a job keeps a full prefix full.
      return (obstacle.hangs || (before !== undefined && cell.task === TASKS.consume)) && new Promise(ignore);
    };
    cell.task.start(app, cell.name, work, cell.sink === 'onError' ? { onError } : {}).then(() => {
      cell.ends = true;
    }, onError);
  }
  if (after !== undefined) {
    await until('working tasks', () => cells.every(({ works }) => works));
    await after(scene);
    for (const cell of cells) {
      cell.works = false;
      if (own === undefined) await cell.task.prod(admin, cell.name);
    }
  }
  const warningsOf = (name: string): string[] => warnings.filter((text) => text.includes(`"${name}"`));
  const reportsOf = ({ name, errors }: (typeof cells)[number]): string[] => [...errors, ...warningsOf(name)];
  await until('the outcomes', () => {
    const silent = cells.filter(
      (cell) =>
        !(cell.outcome instanceof RegExp ? cell.outcome.test(reportsOf(cell).join()) : cell[cell.outcome]),
    );
    assert.equal(silent.map((cell) => `${cell.name}: ${reportsOf(cell)}`).join('\n'), '');
    return true;
  });
  // A flood needs time to show.
  await delay(2000);
  for (const cell of cells) {
    assert.ok(reportsOf(cell).length <= 4 + (performance.now() - startMs) / 5000, reportsOf(cell).join('\n'));
    if (cell.sink !== 'onError') continue;
    assert.deepEqual(
      warningsOf(cell.name),
      reportsOf(cell).filter((text) => NO_FAILURE.test(text)),
    );
  }
}

test('a task works or says why not', { concurrency: true }, async (t) => {
  const quorate = await sharedCluster(t, 'ours');
  // It changes the clock of the whole process, so it runs alone.
  await t.test('a clock jump', (t) => cross(t, 'ours', quorate, CLOCK_JUMP));
  const crossAll = async (t: TestContext, kind: Kind, cluster: TestCluster): Promise<void> => {
    const obstacles = Object.entries(OBSTACLES).filter(
      ([name]) => kind === 'ours' || name !== 'a full prefix',
    );
    await Promise.all(
      obstacles.map(([name, obstacle]) => t.test(name, (t) => cross(t, kind, cluster, obstacle))),
    );
  };
  await Promise.all([
    t.test('on Quorate', (t) => crossAll(t, 'ours', quorate)),
    t.test('on Go etcd', { skip: missing(GO_ETCD) }, async (t) =>
      crossAll(t, 'go', await sharedCluster(t, 'go')),
    ),
  ]);
});
