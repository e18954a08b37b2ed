// Whatever a running server replaces becomes garbage, while the application keeps its handle and clients keep their connections.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Server as TlsServer } from 'node:tls';
import { pathToFileURL } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { eventually, freePort, testDirectory, until } from '@quorate/base/testing';
import { storeFilePath } from '@quorate/storage';
import { clientTls, connectTls } from '@quorate/tls';
import { selfSignedFiles } from '@quorate/tls/issuing';
import { dataPaths } from '../datadir/data-dir.ts';
import { ClientGate } from '../lifecycle/instance/client-gate.ts';
import { RunningInstance } from '../lifecycle/instance/instance.ts';
import type { Member } from '../member/member.ts';
import { EtcdTransport } from '../peer/transport.ts';
import type { StartOptions } from './member-settings.ts';
import { type RunningMember, startMember } from './start-member.ts';

setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');
const TIMEOUT_MS = 30_000;
const directory = testDirectory({ after });

type WeakParts = Map<string, WeakRef<object>>;

const weakly = (parts: Record<string, object>): WeakParts =>
  new Map(Object.entries(parts).map(([name, part]) => [name, new WeakRef(part)]));

const environmentOf = ({ backend }: Member): object => Reflect.get(backend, 'layers').environment;

/** The instances of each member, oldest first. The test runner's mocks would keep their arguments and results alive. */
const opened = new Map<string, WeakParts[]>();
const { open } = RunningInstance;
/** As after a handover that took too long, the next instance then finds its predecessor's gate closed. */
let isGateDropped = false;
const gates = new Map<string, WeakRef<ClientGate>>();
const openGate = ClientGate.prototype.open;
ClientGate.prototype.open = function (target) {
  gates.set(target.member.name, new WeakRef(this));
  return openGate.call(this, target);
};
RunningInstance.open = async (...args) => {
  const instance = await open(...args);
  if (isGateDropped) await gates.get(instance.member.name)?.deref()?.close(0);
  const { member } = instance;
  const { name, kv, backend, v2, lease, auth } = member;
  const index = Reflect.get(kv, 'index');
  const parts = { instance, member, kv, index, backend, environment: environmentOf(member), v2, lease, auth };
  opened.set(name, [...instancesOf(name), weakly(parts)]);
  return instance;
};
const instancesOf = (name: string): WeakParts[] => opened.get(name) ?? [];
const current = (name: string): Member => instancesOf(name).at(-1)?.get('member')?.deref() as Member;

let receivesNoEntries: bigint | undefined;
const { send } = EtcdTransport.prototype;
EtcdTransport.prototype.send = function (messages, when) {
  send.call(
    this,
    messages.filter(({ to, entries }) => to !== receivesNoEntries || entries.length === 0),
    when,
  );
};

/** Closing sockets and threads takes a moment. */
async function assertCollected(all: readonly WeakParts[]): Promise<void> {
  assert.ok(all.length > 0, 'something was replaced');
  await eventually('the replaced parts to be collected', 10_000, async () => {
    await sleep(200);
    collectGarbage();
    const alive = all.flatMap((parts, at) =>
      [...parts].flatMap(([name, part]) => (part.deref() ? [`${name} ${at}`] : [])),
    );
    assert.equal(alive.join(), '');
    return true;
  });
}

async function start(
  t: TestContext,
  name: string,
  options: Partial<StartOptions> = {},
): Promise<RunningMember> {
  const member = await startMember({ name, dataDir: join(directory, name), clientPort: 0, ...options });
  t.after(() => member.stop());
  return member;
}

/** Leaves a watch and a lease's stream open, and connections of both protocols. */
async function use({ client, endpoints }: RunningMember): Promise<void> {
  const { ID } = await client.lease.grant(600);
  client.lease.keepAlive(ID, { onLost: () => {} });
  client.watch({ key: Buffer.from('used') }, { onResponse: () => {} });
  await client.kv.put('used', 'value', { lease: ID });
  await client.get('used');
  for (const path of ['metrics', 'health', 'v2/keys']) await (await fetch(`${endpoints[0]}/${path}`)).text();
}

test('a member of a cluster frees its predecessors', async (t) => {
  const messages: string[] = [];
  const log = (message: string): void => void messages.push(message);
  const logged = (text: string): number => messages.filter((message) => message.includes(text)).length;
  const flags = { 'strict-reconfig-check': false, 'snapshot-count': 10, 'snapshot-catchup-entries': 1 };
  const info = (message: string): void => {
    if (message === 'saved snapshot') log('a snapshot of the leader');
  };
  const logger = { debug() {}, info, warn() {}, error() {} };
  const first = await start(t, 'a', { selfHeal: true, flags, logger });
  const writeUntil = (text: string): Promise<unknown> => {
    const before = logged(text);
    return eventually(text, TIMEOUT_MS, async () => {
      await first.client.put('filler', '');
      return logged(text) > before || undefined;
    });
  };
  const joining = { selfHeal: true, flags, initialCluster: { a: first.peerUrls[0] as string } };
  await start(t, 'b', joining);
  const startThird = (): Promise<RunningMember> =>
    start(t, 'c', {
      ...joining,
      logger: { debug: log, info: log, warn: log, error: log },
      flags: {
        ...flags,
        'auto-compaction-retention': '1h',
        'auto-defrag': true,
        'corrupt-check-time': '1h',
        'backup-dir': join(directory, 'backups'),
        'archive-url': pathToFileURL(join(directory, 'archive')).href,
      },
    });
  let third = await startThird();
  const servesAgain = (before: number): Promise<void> =>
    until(() => logged('ready to serve') > before, TIMEOUT_MS);

  const remove = (id: bigint): Promise<unknown> =>
    fetch(`${first.endpoints[0]}/v2/members/${id.toString(16)}`, { method: 'DELETE' });

  await t.test('after snapshots', async () => {
    for (const keepsGate of [true, false, true]) {
      isGateDropped = !keepsGate;
      await use(third);
      // After sending a snapshot, the leader holds its log until a snapshot of its own finds the follower replicating.
      await writeUntil('a snapshot of the leader');
      const starts = logged('ready to serve');
      receivesNoEntries = current('c').memberId;
      await writeUntil('applying snapshot');
      receivesNoEntries = undefined;
      await servesAgain(starts);
    }
    await assertCollected(instancesOf('c').slice(0, -1));
  });

  await t.test('after a resync', async () => {
    const value = 'a value to damage';
    await third.client.put('damaged', value);
    await use(third);
    await current('c').backend.forceCommit();
    const path = storeFilePath(dataPaths(third.dataDir, '').backendDir);
    const [bytes, file] = [readFileSync(path), openSync(path, 'r+')];
    for (let at = bytes.indexOf(value); at >= 0; at = bytes.indexOf(value, at + 1)) writeSync(file, '!', at);
    closeSync(file);
    const starts = logged('ready to serve');
    await assert.rejects(current('c').backend.hashAll(), /checksum/);
    await servesAgain(starts);
    await until(() => current('a').alarms().length === 0 && !current('c').isQuarantined(), TIMEOUT_MS);
    assert.equal(await third.client.get('damaged'), value);
    await assertCollected(instancesOf('c').slice(0, -1));
  });

  await t.test('after self-healing', async () => {
    const id = current('c').memberId;
    await third.stop();
    opened.delete('c');
    await remove(id);
    third = await startThird();
    assert.notEqual(current('c').memberId, id);
    await assertCollected(instancesOf('c').slice(0, -1));
  });

  await t.test('and is freed when it stops itself', async () => {
    await Promise.all([
      third.stopped.then(
        () => assert.fail('it reports its removal'),
        () => {},
      ),
      remove(current('c').memberId),
    ]);
    await assertCollected(instancesOf('c'));
  });
});

test('a defragmentation frees the previous environment', async (t) => {
  const member = await start(t, 'defragmented');
  const replaced: WeakParts[] = [];
  for (let round = 0; round < 3; round++) {
    await use(member);
    replaced.push(
      weakly({
        environment: environmentOf(current(member.name)),
        root: Reflect.get(environmentOf(current(member.name)), 'root'),
      }),
    );
    await member.client.maintenance.defragment(member.endpoints[0] as string);
  }
  await assertCollected(replaced);
});

test('a certificate reload frees the previous context', async () => {
  const contexts: WeakParts[] = [];
  const { setSecureContext } = TlsServer.prototype;
  TlsServer.prototype.setSecureContext = function (options) {
    setSecureContext.call(this, options);
    contexts.push(weakly({ options, context: Reflect.get(this, '_sharedCreds').context }));
  };
  const issue = () => selfSignedFiles(join(directory, 'tls'), ['127.0.0.1'], 1);
  const { certFile, keyFile } = await issue();
  const port = await freePort();
  const url = `https://127.0.0.1:${port}`;
  await using _ = await startMember({
    dataDir: join(directory, 'secure'),
    peerPort: 0,
    flags: {
      'listen-client-urls': url,
      'advertise-client-urls': url,
      'cert-file': certFile,
      'key-file': keyFile,
      'trusted-ca-file': certFile,
    },
  });
  const client = clientTls({ certFile, keyFile, caFile: certFile });
  for (let round = 0; round < 3; round++) {
    contexts.push(weakly({ ...client.currentContext?.() }));
    rmSync(keyFile);
    await issue();
    const socket = connectTls({ ...client, host: '127.0.0.1', port });
    await once(socket, 'secureConnect');
    await once(socket.resume().end(), 'close');
  }
  await assertCollected(contexts.slice(0, -1));
});

test('a stopped member is freed, although the application keeps its handle', async (t) => {
  const { signal } = new AbortController();
  const member = await start(t, 'stopped', { signal });
  await use(member);
  await member.stop();
  await assertCollected(instancesOf(member.name));
  assert.deepEqual([member.isLeader, signal.aborted], [false, false]);
});
