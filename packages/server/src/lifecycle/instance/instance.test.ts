// An instance on a platform without sockets or threads: what it opens, wires and closes.

import assert from 'node:assert/strict';
import { request as httpRequest } from 'node:http';
import { type TestContext, test } from 'node:test';
import { API_LEVEL, FatalError } from '@quorate/base';
import { combinations, testDirectory } from '@quorate/base/testing';
import { type BackendOptions, foundingEntries, MemoryBackend, StoreDamageError } from '@quorate/storage';
import { permanent, V2Store } from '@quorate/v2store';
import type { HttpHandler } from '@quorate/wire';
import { createMetrics } from '../../api/ops/metrics.ts';
import type { ServerConfig } from '../../config/server-config.ts';
import { updateRecord } from '../../datadir/record.ts';
import { readCatalog, restorableRanges } from '../../maintenance/archive/catalog.ts';
import { MemoryStore } from '../../maintenance/archive/stores/memory-store.ts';
import { BackupDirectory } from '../../maintenance/backup/backup-directory.ts';
import { BackupScheduler } from '../../maintenance/backup/scheduler.ts';
import { founderOrigin, noPeers } from '../../member/testing/bare-member.ts';
import { putOp, request } from '../../member/testing/fixtures.ts';
import { PeerPort } from '../../peer/peer-port.ts';
import type { StoreFile } from '../../peer/snapshot-files/store-source.ts';
import { readAll } from '../../peer/snapshot-files/testing/fixtures.ts';
import { SnapshotReceiveCounters } from '../../peer/snapshot-transfer/receive-counters.ts';
import { EtcdTransport } from '../../peer/transport.ts';
import { Cluster } from '../../state/membership/cluster.ts';
import { urlsOf } from '../decision/stored-data.ts';
import type { ReadyStoreOptions } from '../resync/ready-store.ts';
import { configOf, memberOf, outcomeOf, peerUrlsOf, testProcess } from '../testing/fixtures.ts';
import { banner } from './banner.ts';
import { createClientServer } from './client-server.ts';
import { refusalLog } from './connection-limits.ts';
import { RunningInstance } from './instance.ts';
import { warnAboutMembership } from './membership-warning.ts';
import { announcedVersion, PeerNetwork } from './peer-network.ts';
import type { Platform } from './platform.ts';
import { createShared } from './shared.ts';

function setUp(t: TestContext, ...flags: string[]) {
  const own = testProcess(t);
  const config = configOf(
    `--data-dir=${own.paths.dataDir}`,
    '--initial-advertise-peer-urls=http://127.0.0.1:2380',
    ...flags,
  );
  const steps: string[] = [];
  const step = (name: string) => (): void => void steps.push(name);
  const objects = new MemoryStore();
  const wired = {} as {
    peers: HttpHandler;
    http: HttpHandler;
    backend?: MemoryBackend;
    onDamage(error: Error): void;
    ready: ReadyStoreOptions;
  };
  const store = {
    ready: async (ready: ReadyStoreOptions): Promise<void> => void Object.assign(wired, { ready }),
    open: (_directory: string, options: BackendOptions, onDamage: () => void) =>
      Object.assign(wired, { onDamage, backend: wired.backend?.crash(options) ?? new MemoryBackend(options) })
        .backend,
  };
  const platform = {
    ...own,
    store,
    sizes: { member: { walSegmentBytes: 2 ** 16 } },
    openObjectStore: () => objects,
    createPorts: () => ({
      clientServers: [],
      open: async (peers: HttpHandler) => Object.assign(wired, { peers }),
      openToClients: async (http: HttpHandler) =>
        Object.assign(wired, { http }) && [{ host: 'host', port: 1, serves: 'all', acceptsPlaintext: true }],
      drainClients: async (ms: number) => steps.push(`drain ${ms}`),
      close: step('close ports'),
    }),
    createNetwork: () => ({
      createTransport: () => noPeers,
      askStanding: own.ask,
      links: { remotes: [], isConnected: () => false },
      peers: () => [],
      ...Object.fromEntries(
        ['handler', 'open', 'close', 'expectStore', 'expectNoStore'].map((name) => [name, step(name)]),
      ),
    }),
  } as unknown as Platform;
  const parts = {
    ...createShared({ ...own, platform, metrics: createMetrics(), requestObserver: undefined }),
    config: { ...config, origin: config.origin ?? founderOrigin(config) },
  };
  const open = () =>
    RunningInstance.open(
      parts,
      { signal: t.signal, onReplaced: step('replaced'), onFatal: step('fatal') },
      undefined,
    );
  async function finish<T>(work: Promise<T>): Promise<T> {
    for (const outcome = outcomeOf(work); !outcome.isSettled;) await own.pass(10);
    return work;
  }
  async function serve(): Promise<RunningInstance> {
    const instance = await open();
    assert.equal(await finish(instance.serve(t.signal)), true);
    return instance;
  }
  return { ...own, steps, store, wired, objects, parts, open, serve, finish };
}

test('an instance locks its directory and runs its services, and leaves neither a lock nor a timer', async (t) => {
  const backups = ['start', 'stop'].map((name) =>
    t.mock.method(BackupScheduler.prototype, name as 'start', () => {}),
  );
  const { serve, open, finish, pass, steps, objects, clock, record, logged, wired, parts } = setUp(
    t,
    '--archive-url=file:///unused',
    '--backup-dir=/unused',
    '--auto-compaction-retention=1s',
    '--auto-defrag',
  );
  const instance = await serve();
  const { member } = instance;
  await assert.rejects(open(), /in use/);
  assert.deepEqual(steps.splice(0), [
    'open',
    'expectNoStore',
    'drain 0',
    'close ports',
    'close ports',
    'close',
  ]);
  assert.deepEqual(
    [/insecurely.* grpc\+http host:1/, /traffic securely/, /set initial cluster version/, /auth is/].map(
      logged,
    ),
    [1, 0, 1, 0],
  );
  assert.equal(wired.ready.lacksStore, false);
  await finish(request(member, putOp('a', '1')));
  await pass(3000);
  assert.equal(member.kv.compactRevision, 2);
  for (const name of ['disk_wal_write_bytes_total', 'server_has_leader'])
    assert.match((await parts.metrics.render()).body, new RegExp(`^etcd_${name} [1-9]`, 'm'));
  await finish(instance.changePeerUrls(peerUrlsOf(4)));
  await finish(instance.stop());
  assert.deepEqual(
    [steps, clock.pendingTimers, backups.map(({ mock }) => mock.callCount())],
    [['expectNoStore', 'drain 5000', 'drain 5000', 'close ports', 'close ports'], 0, [1, 1]],
  );
  const [span] = (await readCatalog(objects)).spans;
  assert.deepEqual(
    [restorableRanges(span!).at(-1)?.last.index, record().archivePoint !== undefined],
    [member.appliedIndex(), true],
  );
  await finish((await serve()).stop());
  assert.deepEqual(
    [/stored peer URLs of this member differ/, /names members that the stored cluster lacks/].map(logged),
    [1, 1],
  );
});

test('damage raises the alarm, after which nothing is archived or backed up', async (t) => {
  const scheduled = t.mock.method(BackupScheduler.prototype, 'start', () => {});
  const added = t.mock.method(BackupDirectory.prototype, 'add', (snapshot: StoreFile) =>
    readAll(snapshot).finally(() => snapshot.close()),
  );
  const { serve, finish, pass, wired, logged } = setUp(
    t,
    '--archive-url=file:///unused',
    `--backup-dir=${testDirectory(t)}`,
  );
  const instance = await serve();
  const backUp = () => (scheduled.mock.calls[0]!.this as BackupScheduler).run();
  instance.member.v2.set('/1/a', false, 'v2 value', permanent, 0);
  await backUp();
  assert.ok((await added.mock.calls[0]!.result)?.includes('v2 value'), 'a backup has the v2 data');
  wired.onDamage(Object.assign(wired.backend!, { damage: new StoreDamageError('path', 'detail') }).damage);
  await pass(2000);
  await backUp();
  assert.deepEqual(
    [
      added.mock.callCount(),
      ...[/backup failed.*CORRUPT/, /cannot upload.*CORRUPT/, /quarantined/].map(logged),
    ],
    [1, 1, 1, 1],
  );
  await finish(instance.stop());
});

test('a start that fails releases the directory, and only a joining member expects a store', async (t) => {
  const { open, store, steps, disk, paths, parts } = setUp(t);
  const identity = { memberId: 1n, clusterId: 9n, founding: undefined, remotes: [] };
  parts.config.origin = { identity, foundedWith: [] };
  store.ready = () => assert.fail('unreadable');
  disk.removeTree(paths.walDir);
  for (const isEmpty of [true, false]) {
    await assert.rejects(open(), /unreadable/);
    assert.equal(steps.splice(0).includes('expectStore'), isEmpty);
    disk.makeDirectory(paths.walDir);
  }
});

test('a member without a quorum notes who dials it, and waits until it is cancelled or fails', async (t) => {
  const { open, finish, wired, steps } = setUp(
    t,
    `--initial-cluster=default=${peerUrlsOf(1)},b=${peerUrlsOf(2)}`,
  );
  const instance = await open();
  for (const url of ['/version', '/raft/stream/message/a']) {
    assert.equal(instance.wasDialled(), false);
    wired.peers({ url, headers: { 'x-server-from': 'a' } } as never, {} as never);
  }
  assert.deepEqual(
    [instance.wasDialled(), instance.wasDialledBy(10n), instance.wasDialledBy(2n)],
    [true, true, false],
  );
  assert.equal(await instance.serve(AbortSignal.abort()), false);
  const serving = instance.serve(t.signal);
  instance.member.reportFailure(new FatalError('broken'));
  await assert.rejects(finish(serving), /broken/);
  assert.deepEqual(
    [steps.filter((step) => /handler|fatal/.test(step)), wired.http],
    [['handler', 'handler', 'fatal'], undefined],
  );
  await finish(instance.stop());
});

test('the client port serves the pages that are enabled, behind the guard', async (t) => {
  const cases: [string[], string][] = [
    [['--enable-v2'], '200,200,200,200,404'],
    [['--enable-v2', '--cors=http://a.test', '--enable-ui=false'], '200,200,200,404,404'],
    [['--enable-v2=false', '--enable-grpc-gateway=false'], '404,200,404,404,404'],
    [['--enable-v2', '--host-whitelist=a.test'], '421,421,421,421,421'],
  ];
  for (const [flags, expected] of cases) {
    const { serve, finish, wired, parts } = setUp(t, ...flags);
    const instance = await serve();
    const server = createClientServer(parts.config, wired.http, undefined, parts.logger);
    const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
    t.after(() => server.destroy());
    const statuses = ['/v2/keys', '/version', '/v3/maintenance/status', '/ui/', '/other'].map(
      (path) =>
        new Promise((resolve) =>
          httpRequest(
            `http://127.0.0.1:${port}${path}`,
            { method: path.startsWith('/v3') ? 'POST' : 'GET' },
            (response) => resolve(response.resume().statusCode),
          ).end(),
        ),
    );
    assert.equal(String(await Promise.all(statuses)), expected);
    await finish(instance.stop());
  }
});

test('flags that contradict the stored membership are reported, unless that is to be expected', async (t) => {
  const { clock, logger, logged } = testProcess(t);
  const backend = new MemoryBackend({ clock, onError: assert.ifError });
  const cluster = new Cluster({ localId: 1n, clusterId: 9n, v2: new V2Store(), backend });
  const config = {
    initialAdvertisePeerUrls: peerUrlsOf(1),
    initialCluster: `a=${peerUrlsOf(1)},b=${peerUrlsOf(2)}`,
    selfHeal: undefined,
  };
  const check = (fields = {}) =>
    warnAboutMembership({ ...config, ...fields }, { memberId: 1n, backend }, logger);
  await check();
  for (const id of [1, 2]) cluster.addMember(memberOf(id), true);
  await check();
  await check({ selfHeal: {}, initialAdvertisePeerUrls: peerUrlsOf(4), initialCluster: 'invalid' });
  cluster.removeMember(2n, true);
  await check();
  assert.deepEqual([/outdated and ignored b /, /^/].map(logged), [1, 1]);
});

test('the banner names the console where a browser finds it, and peers are told the version limit', () => {
  const listening = ['--listen-client-urls=http://0.0.0.0:1', '--advertise-client-urls=http://a:1'];
  assert.match(banner(configOf(...listening, '--enable-v2')), /v3 and v2.*console {2}http:..localhost:1.ui/s);
  assert.match(
    banner(configOf(...listening, '--enable-v2=false', '--listen-client-http-urls=http://127.0.0.1:2')),
    /no v2.*console {2}\S+:2.ui/s,
  );
  assert.doesNotMatch(banner(configOf('--enable-ui=false')), /console/);
  assert.deepEqual(['', '3.4', '9.0'].map(announcedVersion), [API_LEVEL, '3.4.0', API_LEVEL]);
});

test('refused connections are counted, and logged at intervals', (t) => {
  const { clock, logger, logged } = testProcess(t);
  const refused = refusalLog(logger, clock);
  for (const ms of [0, 9999, 1]) {
    clock.skip(ms);
    refused();
  }
  assert.deepEqual([/ 1$/, / 2$/, / 3$/].map(logged), [1, 0, 1]);
});

test('a recovered member does not start beside a running majority of its former cluster', async (t) => {
  const { open, parts, disk, paths, writeWal } = setUp(t);
  const members = [1, 2, 3].map((id) => memberOf(id));
  const network = parts.platform.createNetwork(parts.config, parts.logger);
  parts.platform.createNetwork = () => ({
    ...network,
    askStanding: async () => ({ kind: 'silent', reason: '', roster: { clusterId: 9n, members } }),
  });
  writeWal(1n, foundingEntries(members.slice(0, 1)));
  updateRecord(disk, paths, { formerPeers: urlsOf(members) });
  await assert.rejects(open(), { reason: 'refused' });
});

test('the peer port takes membership changes only with client certificates on all its URLs', (t) => {
  const { clock, logger, paths } = testProcess(t);
  const opened = t.mock.method(PeerPort.prototype, 'open', () => {});
  const dialled = t.mock.method(EtcdTransport.prototype, 'addPeer', () => {});
  for (const { scheme, trustedCaFile } of combinations({
    scheme: ['http', 'https'],
    trustedCaFile: ['', 'ca.pem'],
  })) {
    const config: ServerConfig = configOf(
      `--data-dir=${paths.dataDir}`,
      '--peer-auto-tls',
      `--listen-peer-urls=https://127.0.0.1:1,${scheme}://127.0.0.1:2`,
    );
    const network = new PeerNetwork(
      { ...config, peerTls: { ...config.peerTls, trustedCaFile } },
      undefined,
      clock,
      logger,
    );
    network.createTransport({} as never, { memberId: 1n, clusterId: 9n, remotes: [memberOf(2)] });
    network.open({} as never, new SnapshotReceiveCounters());
    assert.equal(
      opened.mock.calls.at(-1)?.arguments[0]?.healing?.acceptsChanges,
      scheme === 'https' && trustedCaFile !== '',
    );
    assert.deepEqual(
      [dialled.mock.callCount(), network.links.isConnected(2n)],
      [opened.mock.callCount(), false],
    );
    network.close();
  }
});

for (const flags of ['', '--auto-defrag=false', '--auto-defrag']) {
  const defragments = flags === '--auto-defrag';
  test(`with "${flags}", a mostly free file is ${defragments ? '' : 'not '}defragmented`, async (t) => {
    const { serve, finish, pass, store } = setUp(t, ...flags.split(' ').filter(Boolean));
    const size = () => ({ bytes: 100 * 2 ** 20, bytesInUse: 10 * 2 ** 20, quotaBytes: 10 * 2 ** 20 });
    const defragment = t.mock.fn(async () => {});
    const { open } = store;
    store.open = (...args) => Object.assign(open(...args), { size, defragment });
    const instance = await serve();
    await finish(request(instance.member, putOp('a', '1')));
    await pass(10_000);
    assert.equal(defragment.mock.callCount() > 0, defragments);
    assert.ok(instance.member.kv.compactRevision < 1, 'no flag asks for a compaction');
    await finish(instance.stop());
  });
}
