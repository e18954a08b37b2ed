import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { freePort, testDirectory } from '@quorate/base/testing';
import { selfSignedFiles } from '@quorate/tls/issuing';
import { dataPaths } from '../datadir/data-dir.ts';
import { readJoinRecord, writeJoinRecord } from '../lifecycle/join/join-record.ts';
import { resolveSettings } from './member-settings.ts';
import { withOptionNames } from './option-names.ts';
import { startAdjustedMember, startMember } from './start-member.ts';

const directory = testDirectory({ after });

test('a member on port 0 advertises its real endpoint, and keeps its data across a restart', async () => {
  const options = { dataDir: join(directory, 'restart'), clientPort: 0 };
  await using first = await startMember(options);
  await fetch(`${first.endpoints[0]}/v2/keys/a?value=kept`, { method: 'PUT' });
  await first.stop();
  await first.stopped;
  const paths = dataPaths(options.dataDir, undefined);
  writeJoinRecord(paths, { clusterId: 9n, memberId: 7n });
  await using second = await startMember(options);
  assert.equal(readJoinRecord(paths), undefined, 'a later --join would discard the data');
  const [endpoint] = second.endpoints;
  assert.match(await (await fetch(`${endpoint}/v2/keys/a`)).text(), /"kept"/);
  assert.equal(await (await fetch(`${endpoint}/v2/machines`)).text(), endpoint);
  assert.deepEqual([first.isLeader, second.isLeader], [false, true]);
});

test('a restart on another picked peer port advises no repair, unlike one on another given port', async () => {
  const advice: string[] = [];
  const warn = (message: string): unknown => /restore again/.test(message) && advice.push(message);
  const logger = { debug() {}, info() {}, warn, error: warn };
  const counts: number[] = [];
  for (const peerPort of [0, 0, await freePort()]) {
    await using member = await startMember({
      dataDir: join(directory, 'ports'),
      clientPort: 0,
      peerPort,
      logger,
    });
    await member.client.put('a', '1');
    counts.push(advice.length);
  }
  assert.deepEqual(counts, [0, 0, 2]);
});

test('a restart on another picked peer port warns once the member has a peer', async () => {
  const warnings: string[] = [];
  const warn = (message: string): unknown => warnings.push(message);
  const options = {
    dataDir: join(directory, 'peer'),
    clientPort: 0,
    logger: { debug() {}, info() {}, warn, error: warn },
  };
  {
    await using alone = await startMember(options);
    const peerURLs = [`http://127.0.0.1:${await freePort()}`];
    await alone.client.cluster.memberAdd({ peerURLs, isLearner: true });
  }
  await using member = await startMember(options);
  await member.client.put('a', '1');
  assert.match(warnings.join(), /peers dial the stored ones/);
});

test('a picked port that is taken before the member binds it is replaced', async (t) => {
  const rival = createServer();
  t.after(() => rival.close());
  const ports: (number | undefined)[] = [];
  await using member = await startAdjustedMember(
    { dataDir: join(directory, 'race'), clientPort: 0 },
    (config) => {
      if (ports.push(config.listenClientUrls[0]?.port) === 1) rival.listen(ports[0], '127.0.0.1');
      return config;
    },
  );
  assert.ok(ports.length > 1);
  assert.deepEqual(member.endpoints, [`http://127.0.0.1:${ports.at(-1)}`]);
});

test('a trusted CA turns on client certificates, and flags override options', async () => {
  const clientTls = { certFile: 'cert.pem', keyFile: 'key.pem', trustedCaFile: 'ca.pem' };
  const { config } = await resolveSettings({
    dataDir: 'd',
    host: '::1',
    clientTls,
    name: 'a',
    flags: { name: 'b' },
  });
  assert.deepEqual(config.advertiseClientUrls, ['https://[::1]:2379']);
  assert.equal(config.clientTls.clientCertAuth, true);
  assert.equal(config.initialCluster, 'b=http://[::1]:2380');
});

test('the peer port is taken from initialCluster, unless another URL is advertised', async () => {
  const options = {
    dataDir: 'd',
    name: 'b',
    initialCluster: { a: 'http://127.0.0.1:7001', b: 'http://127.0.0.1:7002' },
  };
  const flags = { 'initial-advertise-peer-urls': options.initialCluster.b };
  assert.equal((await resolveSettings(options)).config.listenPeerUrls[0]?.port, 7002);
  assert.equal((await resolveSettings({ ...options, flags })).config.listenPeerUrls[0]?.port, 2380);
});

test('member.client connects with mutual TLS, and closes with the member', async () => {
  const { certFile, keyFile } = await selfSignedFiles(join(directory, 'tls'), ['127.0.0.1'], 1);
  const clientTls = { certFile, keyFile, trustedCaFile: certFile };
  await using member = await startMember({ dataDir: join(directory, 'client'), clientPort: 0, clientTls });
  await member.client.put('a', '1');
  assert.equal(await member.client.get('a'), '1');
  await member.stop();
  await assert.rejects(member.client.get('a'), { reason: 'canceled' });
});

test('invalid options are rejected by name before anything is written', async () => {
  const dataDir = join(directory, 'invalid');
  for (const [options, message] of [
    [{ dataDir: '' }, /"dataDir"/],
    [{ selfheal: true }, /did you mean "selfHeal"/],
    [{ port: 0 }, /unknown option "port"/],
    [{ clientPort: 70_000 }, /70000/],
    [{ clientTls: { ca: 'ca.pem' } }, /unknown TLS option "ca"/],
    [{ thread: 'yes' }, /"thread"/],
    [{ compaction: { keepMs: 0 } }, /"compaction"/],
    [{ compaction: '1h' }, /"compaction"/],
    [{ leaderPriority: 1001 }, /"leaderPriority".* maximum is 1000/],
    [{ witnessUrl: '/mnt/witness' }, /^invalid "witnessUrl": expected file/],
    [{ heartbeatIntervalMs: 900 }, /^"electionTimeoutMs".* "heartbeatIntervalMs"/],
    [{ flags: { 'backup-keep': 1 } }, /^flags\["backup-keep"\] requires flags\["backup-dir"\]/],
    [{ flags: { typo: 1 } }, /typo/],
    [{ flags: { 'log-level': 'debug' } }, /"logger"/],
  ] as const) {
    await assert.rejects(startMember({ dataDir, clientPort: 0, ...options } as never), {
      name: 'SettingsError',
      message,
    });
  }
  assert.equal(existsSync(dataDir), false);
});

test('a member warns about its quota only above 20 GiB', async () => {
  const warnsAbout = async (quotaBackendBytes: number): Promise<boolean> => {
    const warnings: string[] = [];
    const ignore = (): void => {};
    const logger = {
      debug: ignore,
      info: ignore,
      error: ignore,
      warn: (text: string) => warnings.push(text),
    };
    const member = await startMember({
      dataDir: join(directory, 'quota'),
      clientPort: 0,
      quotaBackendBytes,
      logger,
    });
    await member.stop();
    return warnings.some((text) => text.includes('quota'));
  };
  assert.equal(await warnsAbout(20 * 2 ** 30), false);
  assert.equal(await warnsAbout(20 * 2 ** 30 + 1), true);
});

test('prefix quotas are options, and a mistake in them names the option', async () => {
  const options = { dataDir: join(directory, 'prefix-quota'), clientPort: 0 };
  await assert.rejects(
    startMember({ ...options, prefixQuota: ['/a/=1B', '/a/b=1B'] }),
    /prefixQuota.*overlap/,
  );
  await assert.rejects(startMember({ ...options, prefixQuota: { '/a/': 5 } as never }), /list of strings/);
  await using member = await startMember({ ...options, prefixQuota: ['/a/=1keys'] });
  await member.client.kv.put('/a/1', '');
  await assert.rejects(member.client.kv.put('/a/2', ''), { reason: 'prefixQuotaExceeded' });
});

test('a member that listens on every address advertises its URL in initialCluster', async () => {
  const initialCluster = { a: 'http://a.internal:7001', b: 'http://b.internal:7002' };
  for (const host of ['0.0.0.0', '::']) {
    const { config } = await resolveSettings({ dataDir: 'd', name: 'b', host, initialCluster });
    assert.deepEqual(config.initialAdvertisePeerUrls, [initialCluster.b]);
    assert.equal(config.listenPeerUrls[0]?.port, 7002);
  }
});

test('errors name options, except in the commands that they suggest', async () => {
  const initialCluster = { default: 'http://127.0.0.1:1' };
  await assert.rejects(
    startMember({ dataDir: join(directory, 'mismatch'), clientPort: 0, peerPort: 0, initialCluster }),
    {
      message: /^"initialCluster" has .* "host" and "peerPort"=/,
    },
  );
  assert.equal(
    withOptionNames('run "etcdutl recover --data-dir /a/--name", then set --data-dir and --name', {
      name: 'a',
    }),
    'run "etcdutl recover --data-dir /a/--name", then set "dataDir" and flags["name"]',
  );
});

test('compaction sets the mode and the retention, unless a flag does', async () => {
  const resolved = async (options: object): Promise<unknown> => {
    const { config } = await resolveSettings({ dataDir: 'd', ...options });
    return config.compactsForSpace === true ? 'space' : config.autoCompaction;
  };
  assert.deepEqual(await resolved({}), { mode: 'off' });
  assert.equal(await resolved({ compaction: 'space' }), 'space');
  assert.deepEqual(await resolved({ compaction: { keepMs: 5 } }), { mode: 'periodic', retentionMs: 5 });
  const compaction = { keepRevisions: 7 };
  assert.deepEqual(await resolved({ compaction }), { mode: 'revision', retention: 7 });
  const flags = { 'auto-compaction-retention': 1 };
  assert.deepEqual(await resolved({ compaction, flags }), { mode: 'periodic', retentionMs: 3_600_000 });
});
