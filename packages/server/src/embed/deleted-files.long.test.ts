// Somebody deletes or replaces the files of a running member.

import assert from 'node:assert/strict';
import {
  closeSync,
  cpSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { eventually, freePort, testDirectory, until } from '@quorate/base/testing';
import { LmdbBackend, Wal, WalError } from '@quorate/storage';
import { silentLogger } from '../contracts/logger.ts';
import { RESTART_AFTER_MS } from '../datadir/evidence/restart-verdict.ts';
import { DAMAGE_ALARM_TRIES, QUARANTINE_INTERVAL_MS } from '../maintenance/corruption/limits.ts';
import type { StartOptions } from './member-settings.ts';
import { startMember } from './start-member.ts';

const STORE = 'member/snap/db.lmdb/data.mdb';
const SEGMENT = 'member/wal/0000000000000000-0000000000000000.wal';
const ROTTEN = 'a value that rots';
const TIMEOUT_MS = 60_000;
const RESCUE = { 'grpc-metadata-consistency': 's' };

async function start(
  t: TestContext,
  options: Partial<StartOptions> = {},
  onLog = (_text: string): void => {},
) {
  const lines: string[] = [];
  const log = (text: string): void => {
    lines.push(text);
    onLog(text);
  };
  const logger = { ...silentLogger, info: log, warn: log, error: log };
  const member = await startMember({
    dataDir: join(testDirectory(), 'data'),
    clientPort: 0,
    logger,
    ...options,
  });
  t.after(() => member.stop());
  const send = (path: string, init?: RequestInit): Promise<Response> =>
    fetch(member.endpoints[0] + path, init);
  const post = (path: string, body: object, headers = {}) =>
    send(`/v3/${path}`, { method: 'POST', body: JSON.stringify(body), headers });
  return {
    member,
    options,
    dataDir: member.dataDir,
    lines,
    send,
    post,
    logs: (text: string) => until(() => lines.some((line) => line.includes(text)), TIMEOUT_MS),
    async snapshot(headers = {}): Promise<string> {
      const text = await (await post('maintenance/snapshot', {}, headers)).text();
      return [...text.matchAll(/"blob":"([^"]*)"/g)].map(([, blob = '']) => atob(blob)).join('');
    },
  };
}

type Started = Awaited<ReturnType<typeof start>>;

const remove = (path: string): void => rmSync(path, { recursive: true, maxRetries: 5 });

/** The tests of `WalFileCheck` have the other losses of a segment. */
const LOSSES: Record<string, (dataDir: string, copy: string) => void> = {
  'data directory is deleted': remove,
  'store is replaced': (dataDir, copy) => renameSync(join(copy, STORE), join(dataDir, STORE)),
  'WAL is overwritten': (dataDir, copy) =>
    writeFileSync(join(dataDir, SEGMENT), readFileSync(join(copy, SEGMENT))),
};

for (const [name, lose] of Object.entries(LOSSES)) {
  test(`a single member whose ${name} refuses writes, and serves reads and a snapshot`, async (t) => {
    const { member, dataDir, send, post, logs, snapshot } = await start(t);
    cpSync(dataDir, `${dataDir}-copy`, { recursive: true });
    await member.client.put('key', 'the last copy');
    lose(dataDir, `${dataDir}-copy`);
    assert.match(await snapshot(), /the last copy/);
    await logs('etcdctl snapshot save --consistency s');
    await logs('member is sick');
    for (const path of ['kv/put', 'kv/deleterange'])
      assert.match(await (await post(path, { key: btoa('key') })).text(), /sick: files-lost/);
    assert.equal((await send('/v2/keys/a?value=1', { method: 'PUT' })).ok, false);
    const probes = await Promise.all(
      ['/health', '/readyz', '/livez'].map(async (path) => (await send(path)).ok),
    );
    assert.deepEqual(probes, [false, false, true]);
    assert.deepEqual(
      (await (await send('/metrics')).text()).match(/(?<=member_sick\{reason=").*(?="\} 1)/g),
      ['files-lost'],
    );
    assert.equal((await post('maintenance/defragment', {})).ok, name.startsWith('WAL'));
    assert.equal(await member.client.get('key'), 'the last copy');
    assert.match(await snapshot(), /the last copy/);
    await member.stop();
    await member.stopped;
    assert.equal(existsSync(dataDir), lose !== remove);
  });
}

test('root can still log in and save a snapshot, also if a Raft snapshot meets the loss first', async (t) => {
  const { dataDir, post, logs, snapshot } = await start(t, {
    flags: { 'snapshot-count': 12, 'bcrypt-cost': 4 },
  });
  const root = { name: 'root', password: 'secret' };
  await post('auth/user/add', root);
  await post('auth/user/grant', { user: 'root', role: 'root' });
  await post('auth/enable', {});
  remove(dataDir);
  for (let count = 0; count < 12; count++) await post('auth/authenticate', root);
  await logs('member is sick');
  const { token } = (await (await post('auth/authenticate', root)).json()) as { token: string };
  assert.match(await snapshot({ authorization: token }), /root/);
  assert.ok((await post('kv/range', { key: btoa('a') }, { authorization: token })).ok);
});

test('a check that throws is reported once, and later checks still find a loss', async (t) => {
  const { member, dataDir, lines, logs } = await start(t);
  const { mock } = t.mock.method(LmdbBackend.prototype, 'isFileLost', () => Promise.reject(new TypeError()));
  await until(() => mock.callCount() >= 2, TIMEOUT_MS);
  mock.restore();
  await member.client.put('a', '1');
  assert.equal(lines.filter((line) => line.includes('cannot check')).length, 1);
  remove(join(dataDir, STORE));
  await logs('until they return');
});

test('a single member whose directory is moved back recovers', async (t) => {
  const { member, dataDir, logs } = await start(t);
  renameSync(dataDir, `${dataDir}-moved`);
  await logs('member is sick');
  renameSync(`${dataDir}-moved`, dataDir);
  await logs('member has recovered');
  await member.client.put('a', '1');
});

test('a member whose store is overwritten with an earlier copy stops, and its WAL brings everything back', async (t) => {
  const { member, dataDir, snapshot } = await start(t);
  await snapshot();
  const earlier = readFileSync(join(dataDir, STORE));
  await member.client.put('a', '1');
  await snapshot();
  writeFileSync(join(dataDir, STORE), earlier, { flag: 'r+' });
  await assert.rejects(member.stopped, /overwritten with an earlier copy/);
  await member.stop();
  assert.equal(await (await start(t, { dataDir })).member.client.get('a'), '1');
});

test('a deleted snapshot file is written again', async (t) => {
  const { member, dataDir, lines, send, logs } = await start(t, { flags: { 'snapshot-count': 10 } });
  for (let count = 0; count < 10; count++) await send('/v2/keys/a?value=kept', { method: 'PUT' });
  await logs('saved snapshot');
  const snapFiles = () => readdirSync(join(dataDir, 'member/snap')).filter((name) => name.endsWith('.snap'));
  // The second time, the new snapshot has the index of the deleted one.
  for (const _ of [1, 2]) {
    lines.length = 0;
    for (const name of snapFiles()) remove(join(dataDir, 'member/snap', name));
    await logs('saved snapshot');
    assert.equal(snapFiles().length, 1);
  }
  await member.stop();
  assert.match(await (await (await start(t, { dataDir })).send('/v2/keys/a')).text(), /kept/);
});

/** The leader comes first. */
async function startThree(t: TestContext, volume = testDirectory()) {
  const initialCluster: Record<string, string> = {};
  for (const name of 'abc') initialCluster[name] = `http://127.0.0.1:${await freePort()}`;
  const flags = { 'snapshot-count': 10 };
  const all = await Promise.all(
    [...'abc'].map((name) => start(t, { name, initialCluster, flags, dataDir: join(volume, name) })),
  );
  return all.sort((a, b) => Number(b.member.isLeader) - Number(a.member.isLeader));
}

test('a leader whose files are deleted hands over, counts for no quorum, and stops after 30 s once the others serve', async (t) => {
  const [lost, other, third] = await startThree(t);
  const beganMs = performance.now();
  remove(lost!.dataDir);
  const stopped = assert
    .rejects(lost!.member.stopped, /deleted or replaced.*member remove/)
    .then(() => performance.now());
  await lost!.logs('member is sick');
  const put = async (): Promise<boolean> => (await other!.post('kv/put', { key: 'YQ==' })).ok;
  await eventually('a write', TIMEOUT_MS, async () => (await put()) || undefined);
  assert.equal((await lost!.send('/livez')).ok, true);
  await third!.member.stop();
  assert.equal(await put(), false);
  await start(t, third!.options);
  assert.ok((await stopped) - beganMs >= 30_000);
  await lost!.member.stop();
  assert.equal(existsSync(lost!.dataDir), false);
});

test('members that hold the last copy keep running, also after a recovery that lacks it', async (t) => {
  const [first, second, survivor] = await startThree(t);
  await survivor!.member.stop();
  await first!.member.client.put('key', 'the last copy');
  assert.equal(await second!.member.client.get('key'), 'the last copy');
  const lost = [first!, second!];
  for (const { dataDir } of lost) remove(dataDir);
  for (const { logs } of lost) await logs('until they return');
  const waited = setTimeout(RESTART_AFTER_MS + 5000);
  await start(t, { ...survivor!.options, flags: { 'force-new-cluster': true } });
  for (const { logs } of lost) await logs('the member stays open');
  await Promise.race([waited, ...lost.map(({ member }) => member.stopped)]);
  for (const { send, snapshot } of lost) {
    assert.equal((await send('/livez')).ok, true);
    assert.match(await snapshot(RESCUE), /the last copy/);
  }
  // The former leader stops while its peer still runs.
  await first!.member.stop();
  await first!.member.stopped;
});

test('a member whose write fails while its volume is absent still saves a snapshot, and restarts when it is back', async (t) => {
  const [leader, { member, dataDir, logs, snapshot }] = (await startThree(t)) as [Started, Started];
  await member.client.put('key', 'the last copy');
  const { syncAsync } = Wal.prototype;
  const { mock } = t.mock.method(
    Wal.prototype,
    'syncAsync',
    function (this: Wal, ...[done]: Parameters<Wal['syncAsync']>) {
      if (!this.directory.startsWith(dataDir)) return syncAsync.call(this, done);
      mock.restore();
      syncAsync.call(this, () => {
        renameSync(dataDir, `${dataDir}-away`);
        done(new WalError('DISK', 'input/output error'));
      });
    },
  );
  await eventually('the failure', TIMEOUT_MS, async () => {
    await leader.member.client.put('other', '');
    return !existsSync(dataDir) || undefined;
  });
  await logs('the member stays open');
  assert.match(await snapshot(RESCUE), /the last copy/);
  renameSync(`${dataDir}-away`, dataDir);
  await eventually('a write', TIMEOUT_MS, () => member.client.put('key', '').then(() => true));
});

/** Damages the stored value `ROTTEN`. The member restarts first, because reads from its record cache verify nothing. */
async function withDamage(t: TestContext, { member, options, dataDir }: Started): Promise<Started> {
  await member.stop();
  const restarted = await start(t, { ...options, dataDir });
  const file = openSync(join(dataDir, STORE), 'r+');
  for (const { index } of readFileSync(file, 'latin1').matchAll(new RegExp(ROTTEN, 'g')))
    writeSync(file, '?', index);
  closeSync(file);
  return restarted;
}

test('a member that stays open applies nothing after an entry that has failed', async (t) => {
  const first = await start(t);
  await first.member.client.put('damaged', ROTTEN);
  const { member, dataDir, logs } = await withDamage(t, first);
  const { client } = member;
  await client.put('key', 'the last copy');
  remove(dataDir);
  const writes = [client.kv.put('damaged', '', { ignoreValue: true }), client.put('later', '')];
  const outcomes = Promise.allSettled(writes);
  await logs('the member stays open');
  assert.equal(await client.get('later', { serializable: true }), undefined);
  await member.stop();
  assert.deepEqual(
    (await outcomes).map(({ status }) => status),
    ['rejected', 'rejected'],
  );
});

test('a member without its files does not close them to resync a damaged store', async (t) => {
  const [leader, follower, third] = (await startThree(t)) as [Started, Started, Started];
  await leader.member.client.put('damaged', ROTTEN);
  await leader.member.client.put('key', 'the last copy');
  assert.equal(await follower.member.client.get('key'), 'the last copy');
  const damaged = await withDamage(t, follower);
  const all = [leader, damaged, third];
  for (const { dataDir } of all) remove(dataDir);
  for (const { logs } of all) await logs('until they return');
  await damaged.post('kv/range', { key: btoa('damaged'), serializable: true });
  await damaged.logs('the store is CORRUPT');
  await setTimeout((DAMAGE_ALARM_TRIES + 2) * QUARANTINE_INTERVAL_MS);
  assert.ok(!damaged.lines.includes('closing etcd server'));
  assert.equal(await damaged.member.client.get('key', { serializable: true }), 'the last copy');
});

test('a restarted founder keeps running if a start without its files would not hear of the members that have them', async (t) => {
  const initialCluster: Record<string, string> = {};
  for (const name of 'ab') initialCluster[name] = `http://127.0.0.1:${await freePort()}`;
  const found = (name: string) => start(t, { name, initialCluster, dataDir: join(testDirectory(), name) });
  const [first, other] = await Promise.all([found('a'), found('b')]);
  await first.member.stop();
  const founders = [await start(t, first.options), other];
  const peerURL = `http://127.0.0.1:${await freePort()}`;
  await eventually('the addition', TIMEOUT_MS, async () => {
    return (await other.post('cluster/member/add', { peerURLs: [peerURL] })).ok || undefined;
  });
  await start(t, {
    name: 'c',
    initialCluster: { ...initialCluster, c: peerURL },
    initialClusterState: 'existing',
  });
  await other.member.client.put('key', 'kept');
  for (const { dataDir } of founders) remove(dataDir);
  await setTimeout(RESTART_AFTER_MS + 5000);
  const probes = await Promise.all(founders.map(({ send }) => send('/livez')));
  assert.deepEqual(
    probes.map(({ ok }) => ok),
    [true, true],
  );
});

test('members whose volume is absent acknowledge nothing, recover when it returns, and can be stopped meanwhile', async (t) => {
  const volume = join(testDirectory(), 'volume');
  const all = await startThree(t, volume);
  const putAtEach = () =>
    Promise.all(all.map(async ({ post }) => (await post('kv/put', { key: 'YQ==' })).ok));
  renameSync(volume, `${volume}-away`);
  for (const { logs } of all) await logs('until they return');
  assert.deepEqual(await putAtEach(), [false, false, false]);
  const stopped = all.pop()!.member;
  await stopped.stop();
  await stopped.stopped;
  assert.equal(existsSync(volume), false);
  renameSync(`${volume}-away`, volume);
  for (const { logs } of all) await logs('member has recovered');
  assert.deepEqual(await putAtEach(), [true, true]);
});

test('a defragmentation that loses the volume fails alone, and creates nothing in its place', async (t) => {
  const { member, dataDir, post, logs } = await start(t);
  // The last step before the copy is opened and renamed.
  const prototype = LmdbBackend.prototype as unknown as { openEnvironment(directory?: string): unknown };
  const { mock } = t.mock.method(
    prototype,
    'openEnvironment',
    function (this: typeof prototype, directory?: string) {
      mock.restore();
      renameSync(dataDir, `${dataDir}-away`);
      return this.openEnvironment(directory);
    },
  );
  await member.client.put('a', '1');
  assert.equal((await post('maintenance/defragment', {})).ok, false);
  await logs('member is sick');
  assert.equal(existsSync(dataDir), false);
  renameSync(`${dataDir}-away`, dataDir);
  await logs('member has recovered');
  assert.equal((await post('maintenance/defragment', {})).ok, true);
  assert.equal(await member.client.get('a'), '1');
});

test('a member that loses the volume at the very end of a defragmentation restarts when it is back', async (t) => {
  const { member, dataDir, post, logs } = await start(t);
  type Environment = { close(): unknown };
  const prototype = LmdbBackend.prototype as unknown as {
    layers: { environment: Environment };
    openEnvironment(directory?: string): Environment;
  };
  const { mock } = t.mock.method(
    prototype,
    'openEnvironment',
    function (this: typeof prototype, directory?: string) {
      mock.restore();
      // The old environment is closed after the copy has got its name, and before the writer adopts it.
      const old = this.layers.environment;
      const closing = t.mock.method(old, 'close', () => {
        closing.mock.restore();
        renameSync(dataDir, `${dataDir}-away`);
        return old.close();
      });
      return this.openEnvironment(directory);
    },
  );
  await member.client.put('a', '1');
  await post('maintenance/defragment', {}).catch(() => {});
  await logs('the member stays open');
  assert.equal(existsSync(dataDir), false);
  renameSync(`${dataDir}-away`, dataDir);
  assert.equal(await eventually('a read', TIMEOUT_MS, () => member.client.get('a')), '1');
  await member.client.put('a', '2');
});

for (const step of [
  'closing etcd server',
  'installing the key-value store',
  'restarting local member',
  'starting etcd server',
]) {
  test(`a restart after a snapshot outlasts an absence that begins at "${step}"`, async (t) => {
    const initialCluster: Record<string, string> = {};
    for (const name of 'abc') initialCluster[name] = `http://127.0.0.1:${await freePort()}`;
    const flags = { 'snapshot-count': 10, 'snapshot-catchup-entries': 1 };
    const [a, b, first] = await Promise.all(
      [...'abc'].map((name) => start(t, { name, initialCluster, flags })),
    );
    const { dataDir } = first!;
    await first!.member.stop();
    for (let count = 0; count < 5; count++) await a!.member.client.put('step', step);
    for (const { lines } of [a!, b!]) lines.length = 0;
    await eventually('both to take a snapshot', TIMEOUT_MS, async () => {
      await a!.member.client.put('step', step);
      return [a!, b!].every(({ lines }) => lines.includes('saved snapshot')) || undefined;
    });
    let stage: 'behind' | 'restarting' | 'away' | 'back' = 'behind';
    let wasRecreated: boolean | undefined;
    const { member } = await start(t, { name: 'c', initialCluster, flags, dataDir }, (text) => {
      if (stage === 'behind' && text === 'applying snapshot') stage = 'restarting';
      if (stage === 'restarting' && text.startsWith(step)) {
        stage = 'away';
        renameSync(dataDir, `${dataDir}-away`);
      } else if (stage === 'away' && /so it waits for them|until they return/.test(text)) {
        stage = 'back';
        wasRecreated = existsSync(dataDir);
        setImmediate(renameSync, `${dataDir}-away`, dataDir);
      }
    });
    await until(() => stage === 'back', TIMEOUT_MS);
    assert.equal(wasRecreated, false);
    assert.equal(await eventually('a read', TIMEOUT_MS, () => member.client.get('step')), step);
    await eventually('a write', TIMEOUT_MS, () => member.client.put('step', '').then(() => true));
  });
}
