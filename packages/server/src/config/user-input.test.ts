// Settings as people write and save them.
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { after, test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { FILE_KEYS, type KeyGroup } from './file-keys.ts';
import { flagByName, flagTable } from './flag-table.ts';
import { helpText } from './help.ts';
import { loadCommand } from './load.ts';
import type { ServerConfig } from './server-config.ts';
import { CAN_REUSE_PORT } from './url-settings.ts';

const directory = testDirectory();
process.chdir(directory);
after(() => {
  process.chdir(tmpdir());
  rmSync(directory, { recursive: true });
});

type Loaded = ServerConfig & { readonly warnings: string };

function load(args: readonly string[], env: Record<string, string> = {}): Loaded {
  const command = loadCommand(args, env);
  assert.ok(command.kind === 'serve');
  return { ...command.config, warnings: command.warnings.join('\n') };
}

function read(
  contents: string | Buffer,
  args: readonly string[] = [],
  env: Record<string, string> = {},
): Loaded {
  writeFileSync('etcd.yml', contents);
  return load(['--config-file=etcd.yml', ...args], env);
}

test('encoding, line ends and document markers do not change the settings', () => {
  const text = '# member\nname: né\ndata-dir: store\n';
  const utf16 = (): Buffer => Buffer.from(`\ufeff${text}`, 'utf16le');
  for (const contents of [
    ...['\r', '\r\n', '\u0085', '\u2028'].map((end) => text.replaceAll('\n', end)),
    `\ufeff${text}`,
    `---\n${text}---\n`,
    utf16(),
    utf16().swap16(),
    Buffer.concat([Buffer.from('# café\n', 'latin1'), Buffer.from(text)]),
    '{\n\t"name": "né",\n\t"data-dir": "store"\n}',
  ]) {
    const { name, dataDir, warnings } = read(contents);
    assert.deepEqual([name, dataDir, warnings], ['né', 'store', '']);
  }
  for (const encoding of ['latin1', 'utf16le'] as const)
    assert.throws(() => read(Buffer.from(text, encoding)), /as UTF-8/);
  assert.match(read(`${text}---\nname: other\n`).warnings, /ignored the settings after "---"/);
  assert.throws(() => read(text.replace(': ', ':\u00a0')), /non-breaking spaces/);
  assert.match(read('# nothing\n').warnings, /contains no settings/);
});

test('a quoted or bracketed value may continue on an unindented line', () => {
  for (const value of [`'a,\nb'`, `"a,\nb"`, `[\n'a',\nb\n]`, '>\n  a,\n  b']) {
    assert.deepEqual(read(`# don't\ncors: ${value}\nname: 'n'\n`).cors, ['a', 'b']);
  }
  assert.equal(
    read(`initial-cluster: 'a=http://a:1,\nb=http://b:1,'`).initialCluster,
    'a=http://a:1,b=http://b:1',
  );
  assert.throws(() => read(`# one\nname: 'a\ndata-dir: 'b'\n`), /line 2/);
});

test('text that looks like a number stays text, unless data was stored under the number', () => {
  for (const name of ['01', '1e3', '1.10', '0x1f', 'True', '12345678901234567890'])
    assert.equal(read(`name: ${name}`).name, name);
  mkdirSync('1.etcd');
  assert.equal(read('name: 01').dataDir, '1.etcd');
  assert.match(read('name: 01').warnings, /1.etcd exists; quote/);
  assert.equal(read('name: "01"').dataDir, '01.etcd');
});

test('numbers follow YAML 1.1', () => {
  for (const number of ['1_000', '1e3', '1000.0', '0x3e8', '01750'])
    assert.equal(read(`snapshot-count: ${number}`).snapshotCount, 1000);
  assert.match(read('snapshot-count: 01750').warnings, /octal: 1000/);
  assert.equal(read('corrupt-check-time: 5_000_000_000').corruptCheckTimeMs, 5000);
  assert.throws(() => read('quota-backend-bytes: 8GB'), /"quota-backend-bytes".*whole number without a unit/);
});

test('an unknown key warns with the nearest name, and stops the start if skipping it would weaken TLS', () => {
  const peer = (keys: string): Loaded => read(`peer-transport-security: {${keys}}`);
  assert.match(read('data_dir: x\nconstructor: y').warnings, /did you mean "data-dir".*\n.*"constructor"/);
  assert.match(peer('peer-client-cert-auth: false').warnings, /did you mean "client-cert-auth"/);
  assert.match(peer('peer-client-cert-auth: true, trusted-ca-file: ca').warnings, /"client-cert-auth"/);
  assert.match(peer('comment: x').warnings, /ignored unknown setting/);
  for (const keys of [
    'peer-client-cert-auth: true',
    'allowed-cns: [a]',
    'crl-file: x',
    'trusted_ca_file: x',
  ]) {
    assert.throws(() => peer(keys), /unknown setting .*did you mean/);
  }
});

test('every nested key stands for a flag, and discovery-config takes both shapes', () => {
  const flagsOf = (group: KeyGroup): string[] =>
    Object.values(group).flatMap((target) => (typeof target === 'string' ? [target] : flagsOf(target)));
  assert.deepEqual(
    flagsOf(FILE_KEYS).filter((name) => name !== '' && !flagByName.has(name)),
    [],
  );
  const { discovery } = load(
    ['token=t', 'endpoints=a:1', 'cacert=ca', 'user=u:007'].map((flag) => `--discovery-${flag}`),
  );
  for (const keys of [
    'endpoints: ["a:1"], cacert: ca, user: u, password: 007',
    'client: {endpoints: ["a:1"], secure: {cacert: ca}, auth: {username: u, password: 007}}',
  ]) {
    assert.deepEqual(read(`discovery-config: {token: t, ${keys}}`).discovery, discovery);
  }
});

test('commas never widen an allow list', () => {
  assert.deepEqual(load(['--peer-cert-allowed-cn=a,']).peerTls.allowedCns, ['a']);
  assert.deepEqual(load(['--peer-cert-allowed-cn=,']).peerTls.allowedCns, ['']);
  assert.deepEqual(read('peer-transport-security: {allowed-cn: ["Acme, Inc"]}').peerTls.allowedCns, [
    'Acme, Inc',
  ]);
});

test('the values that Go takes are accepted', () => {
  for (const level of ['WARN', 'Warn', 'warning'])
    assert.equal(load([`--log-level=${level}`]).logLevel, 'warn');
  for (const flag of [
    'log-level=',
    'metrics=',
    'auto-compaction-mode=',
    'memory-mlock=False',
    'experimental-enable-v2v3=False',
    'feature-gates=AllAlpha=false,',
  ]) {
    assert.deepEqual(load(['--name=a', `--${flag}`]), load(['--name=a']));
  }
  assert.equal(load(['--watch-progress-notify-interval=1ms']).watchProgressNotifyIntervalMs, 100);
  assert.throws(() => load(['--initial-cluster-state=']), /expected one of new, existing/);
  assert.throws(() => load(['--corrupt-check-time=5']), /expected a duration such as/);
});

test('listen URLs are compared by meaning', () => {
  const urls =
    'HTTP://127.0.0.1:1,http://localhost:01/,http://[::1]:1,http://[0::1]:1,unix:/s,unix:///s,http://[fe80::1%25eth0]:1,';
  assert.deepEqual(
    load([`--listen-peer-urls=${urls}`]).listenPeerUrls.map(({ host, path }) => host + path),
    ['127.0.0.1', '::1', '/s', 'fe80::1%eth0'],
  );
});

test('SetMemberLocalAddr selects the first routable advertised address', () => {
  const urls = '--initial-advertise-peer-urls=http://a:1,http://127.0.0.2:1,http://[::]:1,http://192.0.2.1:1';
  assert.equal(load([urls]).memberLocalAddress, undefined);
  assert.equal(load([urls, '--feature-gates=SetMemberLocalAddr=true']).memberLocalAddress, '192.0.2.1');
});

test('a setting without an effect says so', () => {
  for (const { name, help } of flagTable.filter(({ status }) => status === 'noop'))
    assert.ok(helpText().includes(`Has no effect. ${help}`), name);
  for (const flag of [
    'log-package-levels=a=DEBUG',
    'memory-mlock',
    'feature-gates=NonBlockingDefrag=true',
    'feature-gates=PriorityRequest=true',
    'feature-gates=SetMemberLocalAddr=true',
    'client-crl-file=x',
  ]) {
    assert.match(load([`--${flag}`]).warnings, /has no effect/);
  }
  assert.match(
    load(['--cipher-suites=RC4,TLS_AES_128_GCM_SHA256']).warnings,
    /unsupported cipher suite "RC4"/,
  );
  assert.match(load(['--trusted-ca-file=ca']).warnings, /2379 is served without TLS/);
  assert.match(
    load(['--client-cert-auth']).warnings,
    /2379 is served without TLS.*asks nobody for a certificate/,
  );
  assert.match(load(['--peer-client-cert-auth']).warnings, /2380 is served without TLS/);
  assert.equal(
    read('name: a', ['--data-dir=x'], { ETCD_NAME: 'b' }).warnings,
    'ignored because a config file is given: --data-dir, ETCD_NAME',
  );
  const reusing = read('socket-options: {reuse-port: true}');
  assert.equal(reusing.listenPeerUrls[0]?.reusePort === true, CAN_REUSE_PORT);
  assert.equal(reusing.warnings.includes('--socket-reuse-port has no effect'), !CAN_REUSE_PORT);
});

test('no warning or error repeats a secret', () => {
  const attempts = [
    () => load(['--name=a'], { ETCD_ROOT_PASSWORD: 'hunter2' }),
    () => read('name: a', ['--discovery-password=hunter2'], { ETCD_DISCOVERY_USER: 'u:hunter2' }),
    ...[
      ['--discovery-password', 'a', 'hunter2'],
      ['--discovery-password hunter2'],
      ['---discovery-password=hunter2'],
      ['discovery-password=hunter2'],
      ['--advertise-client-urls=http://u:hunter2@a:1'],
    ].map((args) => () => load(args)),
    ...['"hunter2', '*hunter2', '|hunter2', '@hunter2', 'hunter2\n\tname: a', '[a]]hunter2'].map(
      (value) => () => read(`discovery-password: ${value}`),
    ),
    () => read('discovery-config: {password:hunter2}'),
  ];
  for (const attempt of attempts) {
    let message: string;
    try {
      message = attempt().warnings;
    } catch (error) {
      message = String(error);
    }
    assert.notEqual(message, '');
    assert.doesNotMatch(message, /hunter2/);
  }
});

test('comments and nested brackets may appear in an unindented bracketed value', () => {
  assert.deepEqual(read(`cors: [\n# it's [one]\na#1, # "b\nb\n]\nname: 'n'\n`).cors, ['a#1', 'b']);
  const { clientTls } = read(
    'client-transport-security: {allowed-cn: [a,\nb], x: {y: 1},\ntrusted-ca-file: ca}\nname: n\n',
  );
  assert.deepEqual([clientTls.allowedCns, clientTls.trustedCaFile], [['a', 'b'], 'ca']);
});

test('a comment may directly follow a quoted or bracketed value', () => {
  const { name, cors } = read('name: "n"# one\ncors: [a]# two\n');
  assert.deepEqual([name, cors], ['n', ['a']]);
});

test('a parse error names the usual causes', () => {
  assert.throws(() => read('name: n\ndata-dir:store\n'), /line 2: .*add a space after the colon/);
  assert.throws(() => read('name:n\n'), /add a space after the colon/);
  assert.throws(() => read('ETCD_NAME=n\nETCD_DATA_DIR=d\n'), /environment file/);
  assert.throws(() => read('```yaml\nname: n\n```\n'), /Markdown/);
  assert.throws(() => read('// member\n{\n"name": "n"\n}\n'), /comments start with #/);
  assert.throws(() => read('cors: *\n'), /quote/);
});

test('an item of a YAML list of log files may contain a comma, and repeated outputs count once', () => {
  assert.deepEqual(read('log-outputs: ["a,b.log", stderr]').logOutputs, ['a,b.log', 'stderr']);
  assert.deepEqual(load(['--log-outputs=stderr,stderr']).logOutputs, ['stderr']);
});

test('a TLS key outside its group is reported, because it applies to the client listeners', () => {
  const { clientTls, warnings } = read('peer-transport-security:\nauto-tls: true\n');
  assert.equal(clientTls.auto, true);
  assert.match(warnings, /"auto-tls" .* applies to the client listeners/);
  assert.doesNotMatch(read('client-transport-security:\n  auto-tls: true\n').warnings, /applies to/);
});

test("etcd's default initial cluster counts as unset beside a name or discovery", () => {
  const line = 'initial-cluster: default=http://localhost:2380\n';
  assert.equal(read(`${line}name: n1`).initialCluster, 'n1=http://localhost:2380');
  const env = { ETCD_NAME: 'n1', ETCD_INITIAL_CLUSTER: 'default=http://localhost:2380' };
  assert.equal(load([], env).initialCluster, 'n1=http://localhost:2380');
  const { initialCluster, discovery } = read(`${line}discovery-srv: example.com`);
  assert.deepEqual([initialCluster, discovery.kind], ['', 'srv']);
});

test('a duration as the retention of revision mode disables compaction, with a warning', () => {
  const { autoCompaction, warnings } = load([
    '--auto-compaction-mode=revision',
    '--auto-compaction-retention=1h',
  ]);
  assert.deepEqual(autoCompaction, { mode: 'off' });
  assert.match(warnings, /--auto-compaction-retention=1h .* --auto-compaction-mode=periodic/);
  assert.throws(
    () => load(['--auto-compaction-mode=revision', '--auto-compaction-retention=1k']),
    /invalid number/,
  );
  assert.deepEqual(load(['--auto-compaction-retention=+1']).autoCompaction, {
    mode: 'periodic',
    retentionMs: 3_600_000,
  });
});

test('an unknown value that Go etcd takes for the default selects the default, with a warning', () => {
  const { metrics, warnings } = load(['--metrics=Extensive', '--backend-bbolt-freelist-type=hashmap']);
  assert.equal(metrics, 'basic');
  assert.match(warnings, /"Extensive" for --metrics.*basic, extensive/);
  assert.match(warnings, /"hashmap" for --backend-bbolt-freelist-type/);
});

test('"proxy: false", which YAML 1.1 tools make of "proxy: off", starts a member', () => {
  assert.deepEqual(read('proxy: false').proxy, read("proxy: 'off'").proxy);
});

test('the default client URL may be advertised by a member that listens on it under another spelling', () => {
  const warnings = (url: string): string =>
    load([`--listen-client-urls=${url}`, '--advertise-client-urls=http://localhost:2379']).warnings;
  for (const host of ['0.0.0.0', '127.0.0.1', '[::]', '[::1]', ''])
    assert.doesNotMatch(warnings(`http://${host}:2379`), /is advertised but/);
  for (const url of ['http://127.0.0.1:4001', 'http://127.0.0.2:2379'])
    assert.match(warnings(url), /is advertised but/);
});

test('a negative batch limit, with which Go etcd starts, selects the default', () => {
  assert.equal(read('backend-batch-limit: -1').backendBatchLimit, 10_000);
});

test('a quota above the largest tested store logs a warning', () => {
  const warnings = (bytes: number): string => load([`--quota-backend-bytes=${bytes}`]).warnings;
  assert.doesNotMatch(warnings(20 * 2 ** 30), /quota-backend-bytes/);
  assert.match(warnings(20 * 2 ** 30 + 1), /--quota-backend-bytes exceeds the recommended 20 GiB/);
});

test('a comment in a JSON file never becomes a value or hides the next setting', () => {
  for (const line of [
    '// the store\n"data-dir": "d"',
    '/* the store */ "data-dir": "d"',
    '"name": 5 // five',
  ])
    assert.throws(() => read(`{\n${line}\n}`), /line 2: JSON has no comments/, line);
  assert.equal(read('{\n// "name": "old",\n"name": "http://new"\n}').name, 'http://new');
});

test('deep nesting and a flood of tokens are refused before the file is parsed', () => {
  for (const unit of ['[', '{', '- '])
    assert.throws(() => read(`\n${unit.repeat(500_000)}`), /line 2: .* 32 levels deep/);
  assert.throws(() => read(']'.repeat(1_000_000)), /more than 100000 YAML tokens/);
});
