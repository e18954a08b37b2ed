// The npm package: `startMember`, and the client's calls. Here microsoft/etcd3 takes the place of Go etcd.
import { equal, ok } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { EtcdClient } from '@quorate/client';
import { memberNode, programOf, root } from '../programs.ts';
import { type Contents, inParallel, keyAt, PREFIX } from './inputs.ts';
import { commandMs, elapsedMs } from './output.ts';
import type { Measure, Site } from './site.ts';

const CALLS = 300;

/** Each resolves with something truthy, or with a count. */
interface Calls {
  get(): PromiseLike<unknown>;
  put(): PromiseLike<unknown>;
  txn(): PromiseLike<unknown>;
  stm(): PromiseLike<unknown>;
  lock(): PromiseLike<unknown>;
  getAll(): Promise<number>;
  watch(contents: Contents): Promise<number>;
}

function bundleUrl(name: string): string {
  return pathToFileURL(join(programOf('quorate'), '../../dist', name)).href;
}

async function quorateCalls({ server, resources }: Site): Promise<Calls> {
  const bundle = (await import(bundleUrl('client.js'))) as { EtcdClient: typeof EtcdClient };
  const client = resources.use(new bundle.EtcdClient({ endpoints: [server.url] }));
  return {
    get: () => client.get(keyAt(0)),
    put: () => client.put('key', 'value'),
    txn: async () => (await client.txn().ifAbsent('missing').put('key', 'value').commit()).succeeded,
    stm: () => client.update('count', (count = '0') => String(Number(count) + 1)),
    lock: () => client.withLock('lock', () => true),
    getAll: async () => (await client.getAll(PREFIX)).size,
    watch: async ({ firstRevision, events }) => {
      let count = 0;
      for await (const _ of client.watchPrefix(PREFIX, { startRevision: firstRevision }))
        if (++count === events) break;
      return count;
    },
  };
}

async function etcd3Calls(site: Site): Promise<Calls> {
  const cwd = join(root, 'test/peers/node');
  if (!existsSync(join(cwd, 'node_modules'))) execFileSync('npm', ['ci'], { cwd });
  const { Etcd3 } = createRequire(join(cwd, 'package.json'))('etcd3');
  const grpcOptions = { 'grpc.max_receive_message_length': -1 };
  const client = new Etcd3({ hosts: (await site.backend()).url, grpcOptions });
  site.resources.defer(() => client.close());
  const increment = async (tx: typeof client) => tx.put('count').value(Number(await tx.get('count')) + 1);
  return {
    get: () => client.get(keyAt(0)).string(),
    put: () => client.put('key').value('value').exec(),
    txn: async () =>
      (await client.if('missing', 'Create', '==', 0).then(client.put('key').value('value')).commit())
        .succeeded,
    stm: () =>
      client
        .stm()
        .transact(increment)
        .then(() => true),
    lock: () => client.lock('lock').do(() => true),
    getAll: async () => Object.keys(await client.getAll().prefix(PREFIX).strings()).length,
    watch: async ({ firstRevision, events }) => {
      const watcher = client.watch().prefix(PREFIX).startRevision(String(firstRevision)).watcher();
      let count = 0;
      await new Promise<void>((resolve, reject) => {
        const take = (): unknown => ++count === events && resolve();
        watcher.on('put', take).on('delete', take).on('error', reject);
      });
      await watcher.cancel();
      return count;
    },
  };
}

function call(name: string, run: (calls: Calls, contents: Contents) => Promise<void>): Measure {
  return {
    name: `client beside etcd3, ${name}`,
    run: async (site) => {
      const open = site.server.contender === 'quorate' ? quorateCalls : etcd3Calls;
      const calls = await site.shared('client', () => open(site));
      await calls.get();
      return elapsedMs(() => run(calls, site.contents));
    },
  };
}

function repeated(method: 'get' | 'put' | 'txn' | 'stm' | 'lock', width = 1): Measure {
  const run = (calls: Calls) => inParallel(CALLS, width, async () => ok(await calls[method]()));
  return { ...call(`${CALLS} × ${method}, ${width} in flight`, run), inputs: ['small'] };
}

function startMemberMs(site: Site): Promise<number> {
  const options = JSON.stringify({ dataDir: site.path(`embedded-${site.nextPort()}`), clientPort: 0 });
  const script = `import { startMember } from '${bundleUrl('server.js')}';
    console.log('revision', await (await startMember(${options})).client.put('key', 'value'));`;
  return commandMs([memberNode, '--input-type=module', '-e', script], {
    marker: 'revision 2',
    isEndless: true,
  });
}

export const readingCalls: readonly Measure[] = [
  repeated('get'),
  repeated('get', 50),
  call('all keys', async (calls, { keys }) => equal(await calls.getAll(), keys)),
  call('all events', async (calls, contents) => equal(await calls.watch(contents), contents.events)),
];

export const writingCalls: readonly Measure[] = [
  repeated('put'),
  repeated('put', 50),
  repeated('txn'),
  repeated('stm'),
  repeated('lock'),
  {
    name: 'startMember in a new process, until a put',
    inputs: ['small'],
    isQuorateOnly: true,
    run: startMemberMs,
  },
];
