import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { defaultHost, interfaceOfDefaultRoute } from './default-host.ts';
import { flagTable } from './flag-table.ts';
import { formatGoDuration, parseGoBool, parseGoDuration, parseGoInt } from './go-values.ts';
import { flagsPage, helpText } from './help.ts';
import { type Command, loadCommand } from './load.ts';
import { SettingsError } from './settings.ts';

function serve(args: string[], env: Record<string, string> = {}): Extract<Command, { kind: 'serve' }> {
  const command = loadCommand(args, env);
  assert.equal(command.kind, 'serve');
  return command as Extract<Command, { kind: 'serve' }>;
}

function refusal(args: string[], env: Record<string, string> = {}): SettingsError {
  try {
    loadCommand(args, env);
  } catch (error) {
    assert.ok(error instanceof SettingsError, String(error));
    return error;
  }
  assert.fail(`accepted ${args.join(' ')}`);
}

test('Go values are read and written as Go does', () => {
  for (const text of ['1', 't', 'T', 'TRUE', 'true', 'True']) assert.equal(parseGoBool(text), true);
  assert.equal(parseGoBool('yes'), undefined);
  assert.equal(parseGoInt('0x10'), 16);
  assert.equal(parseGoInt('-5'), -5);
  assert.equal(parseGoInt('010'), 8);
  assert.equal(parseGoInt('1_000'), 1000);
  assert.equal(parseGoInt('1e3'), undefined);
  assert.equal(parseGoInt(''), undefined);
  assert.equal(parseGoDuration('1h2m3.5s'), 3_723_500);
  assert.equal(parseGoDuration('100'), undefined);
  assert.equal(formatGoDuration(3_723_500), '1h2m3.5s');
  assert.equal(formatGoDuration(600_000), '10m0s');
  assert.equal(formatGoDuration(1.5), '1.5ms');
});

test('flags take every form of the Go flag package', () => {
  const { config } = serve(['--name', 'a', '-snapshot-count=5', '--pre-vote=false', '-enable-v2']);
  assert.equal(config.name, 'a');
  assert.equal(config.dataDir, 'a.etcd');
  assert.equal(config.snapshotCount, 5);
  assert.equal(config.preVote, false);
  assert.equal(config.enableV2, true);
  assert.equal(config.initialCluster, 'a=http://localhost:2380');
});

test('a member that listens on all addresses advertises a reachable one', () => {
  const routes = `Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT
eth1 00000000 010200C0 0003 0 0 200 00000000 0 0 0
eth0 00000000 010200C0 0003 0 0 100 00000000 0 0 0
eth2 000200C0 00000000 0001 0 0 0 00FFFFFF 0 0 0
`;
  assert.equal(interfaceOfDefaultRoute(routes), 'eth0');
  assert.equal(interfaceOfDefaultRoute(''), '');
  const { config } = serve(['--name=a', '--listen-peer-urls=http://0.0.0.0:42380']);
  const host = defaultHost();
  const expected = host === '' ? 'http://localhost:2380' : `http://${host}:42380`;
  assert.deepEqual(config.initialAdvertisePeerUrls, [expected]);
  assert.equal(config.initialCluster, `a=${expected}`);
});

test('no bound on streams is written as 0', () => {
  assert.equal(serve(['--max-concurrent-streams=0']).config.maxConcurrentStreams, 2 ** 32 - 1);
});

test('lease checkpoints are on unless their gate turns them off', () => {
  const found = ['', 'AllAlpha=false', 'LeaseCheckpoint=false'].map(
    (gates) => serve([`--feature-gates=${gates}`]).config.leaseCheckpoints,
  );
  assert.deepEqual(found, [true, true, false]);
});

test('feature gates that do not exist are refused', () => {
  assert.equal(serve(['--feature-gates=CompactHashCheck=true']).config.compactHashCheck, true);
  assert.equal(refusal(['--feature-gates=Compact=true']).message, 'unrecognized feature gate: Compact');
  assert.equal(
    refusal(['--feature-gates=AllBeta=x']).message,
    'invalid value of AllBeta=x: expected true or false',
  );
});

test('a URL that is given twice counts once', () => {
  const [client, peer] = ['http://127.0.0.1:2379', 'http://127.0.0.1:2380'];
  const { config } = serve([
    ...['--listen-client-urls', `${client},${client}`, '--advertise-client-urls', `${client},${client}`],
    ...['--listen-peer-urls', `${peer},${peer}`, '--initial-advertise-peer-urls', `${peer},${peer}`],
  ]);
  assert.deepEqual(
    [...config.listenClientUrls, ...config.listenPeerUrls].map(({ url }) => url),
    [client, peer],
  );
  assert.deepEqual([...config.advertiseClientUrls, ...config.initialAdvertisePeerUrls], [client, peer]);
});

test('malformed command lines end with code 2 and Go’s words', () => {
  for (const [args, message] of [
    [['--bogus'], 'flag provided but not defined: -bogus'],
    [['--name'], 'flag needs an argument: -name'],
    [
      ['--snapshot-count', '1x'],
      'invalid value "1x" for flag -snapshot-count: parse error: expected a whole number without a unit',
    ],
    [
      ['--force-new-cluster=maybe'],
      'invalid boolean value "maybe" for -force-new-cluster: parse error: expected true or false',
    ],
  ] as const) {
    const error = refusal([...args]);
    assert.equal(error.message, message);
    assert.equal(error.exitCode, 2);
  }
});

test('settings that contradict each other end with code 1 and etcd’s words', () => {
  for (const [args, message] of [
    [['foo'], "'foo' is not a valid flag"],
    [
      ['--election-timeout=100'],
      '--election-timeout[100ms] should be at least as 5 times as --heartbeat-interval[100ms]',
    ],
    [
      ['--listen-client-urls', 'http://0.0.0.0:2379'],
      '--advertise-client-urls is required when --listen-client-urls is set explicitly',
    ],
    [
      ['--listen-client-urls', 'http://foo.bar:2379', '--advertise-client-urls', 'http://x:1'],
      'expected IP in URL for binding (http://foo.bar:2379)',
    ],
    [
      ['--listen-client-urls', 'http://127.0.0.1:99999', '--advertise-client-urls', 'http://x:1'],
      'listen tcp: address 99999: invalid port',
    ],
    [['--experimental-enable-v2v3'], '--experimental-enable-v2v3 is not supported by this release'],
  ] as const) {
    const error = refusal([...args]);
    assert.equal(error.message, message);
    assert.equal(error.exitCode, 1);
  }
});

test('variables stand for flags, and a flag set both ways is refused', () => {
  const { config, warnings } = serve([], { ETCD_NAME: 'b', ETCD_MAX_TXN_OPS: '', ETCD_FOO: 'x' });
  assert.equal(config.name, 'b');
  assert.equal(config.maxTxnOps, 128);
  assert.ok(warnings.includes('unrecognized environment variable ETCD_FOO'));
  assert.match(
    refusal(['--name', 'a'], { ETCD_NAME: 'b' }).message,
    /^conflicting environment variable "ETCD_NAME" is shadowed/,
  );
  assert.match(refusal([], { ETCD_MAX_TXN_OPS: 'abc' }).message, /^invalid value "abc" for ETCD_MAX_TXN_OPS/);
});

test('a config file replaces flags and variables', () => {
  const directory = testDirectory();
  try {
    const file = join(directory, 'etcd.yml');
    writeFileSync(
      file,
      'name: infra0\ngrpc-keepalive-min-time: 7000000000\nlog-outputs: [stdout, stderr]\nclient-transport-security:\n  client-cert-auth: true\n',
    );
    const { config } = serve(['--config-file', file, '--name', 'other'], { ETCD_NAME: 'third' });
    assert.equal(refusal(['--config-file', file, '--nam', 'other']).exitCode, 2);
    assert.match(refusal(['--name', 'other', `--config-file=${file}`, 'word']).message, /not a valid flag/);
    assert.equal(config.name, 'infra0');
    assert.equal(config.grpcKeepaliveMinTimeMs, 7000);
    assert.deepEqual(config.logOutputs, ['stdout', 'stderr']);
    assert.equal(config.clientTls.clientCertAuth, true);
    for (const list of ['[{toString: 1}]', '[[a]]', '[a, {b: c}]']) {
      writeFileSync(file, `cors: ${list}\n`);
      assert.match(refusal(['--config-file', file]).message, /"cors" .* expected plain values/);
    }
    writeFileSync(file, 'name: [unclosed\n');
    assert.match(refusal(['--config-file', file]).message, /error parsing config file/);
    assert.match(refusal(['--config-file', join(directory, 'none')]).message, /error loading config file/);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('a config file may hold what Go etcd starts with', () => {
  const directory = testDirectory();
  try {
    const file = join(directory, 'etcd.yml');
    const read = (...lines: string[]): ReturnType<typeof serve> => {
      writeFileSync(file, ['name: x', 'data-dir: x.etcd', ...lines, ''].join('\n'));
      return serve(['--config-file', file]);
    };
    const listening = read('listen-client-urls: http://127.0.0.1:3379').config;
    assert.deepEqual(listening.advertiseClientUrls, ['http://localhost:2379']);

    const defaults = read().config;
    const empty = ['initial-cluster-state', 'discovery-fallback', 'auto-compaction-mode', 'metrics', 'proxy'];
    empty.push('listen-client-urls', 'auto-compaction-retention', 'auth-token', 'experimental-enable-v2v3');
    assert.deepEqual(read(...empty.map((key) => `${key}: ''`)).config, defaults);
    const zero = ['snapshot-count', 'experimental-compaction-batch-limit', 'bcrypt-cost', 'auth-token-ttl'];
    zero.push('experimental-watch-progress-notify-interval');
    assert.deepEqual(read(...zero.map((key) => `${key}: 0`)).config, defaults);

    assert.equal(read('pre-vote: no').config.preVote, false);
    assert.equal(read('unsafe-no-fsync: On').config.unsafeNoFsync, true);
    assert.equal(read('Snapshot-Count: 5', 'snapshot-count: 6').config.snapshotCount, 6);
    assert.equal(read('note: &a {snapshot-count: 7}', '<<: *a').config.snapshotCount, 7);
    assert.equal(read('experimental-max-learners: 3').config.maxLearners, 3);
    const security = 'client-transport-security: {allowed-cn: [admin], skip-client-san-verification: true}';
    assert.deepEqual(read(security).config.clientTls.allowedCns, ['admin']);
    const { warnings } = read('nmae: infra0', 'discovery-config: {foo: [bar]}', 'snapshot: maybe');
    assert.deepEqual(warnings, [
      `ignored unknown setting "nmae" in config file ${file} (did you mean "name"?)`,
      `ignored unknown setting "discovery-config.foo" in config file ${file}`,
      'ignored flag "snapshot"',
    ]);
    writeFileSync(file, 'client-transport-security: {client-cert-auht: true}\n');
    assert.match(
      refusal(['--config-file', file]).message,
      /unknown setting "client-transport-security\.client-cert-auht"/,
    );
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('every default of the table passes its own check, and names are unique', () => {
  const names = flagTable.flatMap((spec) => [spec.name, ...spec.aliases]);
  assert.equal(new Set(names).size, names.length);
  for (const spec of flagTable) {
    if (spec.status === 'ignored' || spec.fallback === '') continue;
    serve([
      `--${spec.name}=${spec.fallback}`,
      ...(spec.name === 'listen-client-urls' ? ['--advertise-client-urls=http://localhost:2379'] : []),
    ]);
    assert.ok(helpText().includes(`--${spec.name} `), spec.name);
    assert.ok(flagsPage().includes(`\`--${spec.name}\``), spec.name);
  }
});
