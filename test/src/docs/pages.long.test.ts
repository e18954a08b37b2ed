// Types the commands of each page as written, in a private network, and compares what they print. Like a person, it waits
// for a server that it has started, and presses Ctrl-C where the page shows `^C`.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { isInstalled } from '../conformance/run-command.ts';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';
import { consoleExamples, patternOf, sectionOf } from './console-blocks.ts';
import { answering, quote, Shell } from './shell.ts';

interface Page {
  readonly path: string;
  readonly section?: string;
  readonly needs?: readonly string[];
  /** The commands that bring about the situation which the page describes in words. */
  readonly setUp?: (text: string) => string[];
}

const START_MEMBER = 'etcd --data-dir data 2>etcd.log &';
/** A member that joins opens its client port while it is still a learner. */
const UNTIL_PROMOTED = `until etcdctl member list 2>&1 | grep -q 'started, m2, .*false$'; do sleep 0.1; done`;

const PAGES: readonly Page[] = [
  {
    path: 'README.md',
    section: 'Try a cluster',
    setUp: (text) => [
      `(cd ${quote(projectRoot)} && ${/```sh\n(.*)/.exec(text)?.[1]}) >cluster.log 2>&1 &`,
      untilHealthy('127.0.0.1:2379'),
    ],
  },
  { path: 'docs/TUTORIAL.md' },
  { path: 'test/src/docs/further-commands.md', needs: ['dnsmasq'], setUp: startNameServer },
  { path: 'docs/PROXIES.md', setUp: () => ['etcd 2>etcd.log &'] },
  {
    path: 'docs/SECURITY.md',
    setUp: () => [
      'etcd 2>etcd.log &',
      'etcdctl put /billing/rate 7',
      'etcdutl certs --dir pki --member m1=m1.example.com,127.0.0.1 --client root >issued',
      // It prints the flags that the page passes to the member.
      ...[
        '--cert-file pki/m1.crt --key-file pki/m1.key --trusted-ca-file pki/ca.crt --client-cert-auth',
        '--peer-cert-file pki/m1.crt --peer-key-file pki/m1.key --peer-trusted-ca-file pki/ca.crt --peer-client-cert-auth',
        '--peer-cert-allowed-cn etcd-member',
      ].map((flags) => `grep -qF -e '${flags}' issued || exit`),
    ],
  },
  {
    path: 'docs/AUTH.md',
    setUp: () => [
      'etcd --audit-log audit.log 2>etcd.log &',
      'etcdctl user add root:change-me && etcdctl user grant-role root root && etcdctl auth enable || exit',
    ],
  },
  { path: 'docs/DEPLOYMENT.md' },
  {
    path: 'docs/ISOLATION.md',
    setUp: () => [
      'etcd --quota-backend-bytes 2000000 2>etcd.log &',
      'for n in 1 2 3 4; do head -c 400000 /dev/zero | etcdctl put /reports/$n; done',
    ],
  },
  {
    path: 'docs/MIGRATION.md',
    setUp: () => [
      'etcd --data-dir m1.etcd 2>m1.log &',
      'kill $!; wait',
      START_MEMBER,
      'etcdctl set /app/color blue',
    ],
  },
  {
    path: 'docs/emergencies/LOST-CLUSTER.md',
    section: 'Repair damaged files',
    needs: ['script'],
    setUp: () => [
      START_MEMBER,
      'etcdctl put planet mars',
      'kill $!; wait',
      'truncate -s 5000 data/member/snap/db.lmdb/data.mdb',
    ],
  },
  { path: 'docs/MEMBERS.md', section: 'Add a member without self-healing' },
  {
    path: 'docs/reference/STORAGE.md',
    setUp: () => [START_MEMBER, 'etcdctl put planet mars', 'kill $!; wait'],
  },
];

/** Serves the page's SRV records as the only name server. */
function startNameServer(text: string): string[] {
  const records = [...text.matchAll(/^(\S+)\. IN SRV 0 0 (\d+) (\S+)\.$/gm)].map(
    ([, name, port, host]) => `--srv-host=${name},${host},${port}`,
  );
  return [
    'echo nameserver 127.0.0.1 >resolv.conf && mount --bind resolv.conf /etc/resolv.conf || exit',
    `(dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/test/ ${records.join(' ')} >dns.log 2>&1 &)`,
  ];
}

function untilHealthy(address: string): string {
  const tls = address.startsWith('https:')
    ? '--cacert pki/ca.crt --cert pki/root.crt --key pki/root.key'
    : '';
  const url = address.includes('://') ? address : `http://${address}`;
  return `until curl -sf ${tls} ${url}/health >/dev/null; do sleep 0.1; done`;
}

/** The client addresses of the servers that a command starts. */
function serversOf(command: string): string[] {
  if (command.includes('do member')) return [1, 2, 3].map((n) => `127.0.0.1:${n}2379`);
  if (!/^\S*etcd .*&$/s.test(command)) return [];
  const defaultPort = command.includes('gateway')
    ? 23790
    : command.includes('discovery-service')
      ? 8087
      : 2379;
  return [/--listen-(?:client-urls|addr) (\S+)/.exec(command)?.[1] ?? `127.0.0.1:${defaultPort}`];
}

/** Interrupts a command once it has printed that many lines. */
function interrupted(command: string, lines: number): string {
  const untilPrinted = `until [ $(wc -l <printed) -ge ${lines} ]; do sleep 0.1; done`;
  return `(: >printed; ${command} >>printed 2>&1 & ${untilPrinted}; kill $!; wait; cat printed; echo ^C)`;
}

/** backup.long.test.ts runs these. Other tests run the commands whose prompt names a host. */
const BACKUP_PAGES = ['docs/BACKUP.md', 'docs/RESTORE.md'];

test('every command of the manual whose prompt names no host is run', () => {
  const pages = readdirSync(join(projectRoot, 'docs'), { recursive: true, encoding: 'utf8' })
    .map((page) => `docs/${page}`)
    .filter((path) => path.endsWith('.md') && !BACKUP_PAGES.includes(path));
  for (const path of pages) {
    const page = readFileSync(join(projectRoot, path), 'utf8');
    const run = PAGES.filter((one) => one.path === path).flatMap(({ section }) =>
      consoleExamples(section === undefined ? page : sectionOf(page, section)),
    );
    assert.deepEqual(
      run,
      consoleExamples(page).filter(({ host }) => host === undefined),
      path,
    );
  }
});

for (const { path, section, needs = [], setUp } of PAGES) {
  const missing = ['curl', ...needs].find((name) => !isInstalled(name));
  const skip = noIsolation || (missing !== undefined && `needs ${missing}`);
  test(`the commands of ${path} print what it shows`, { skip }, async (t) => {
    const page = readFileSync(join(projectRoot, path), 'utf8');
    const text = section === undefined ? page : sectionOf(page, section);
    const examples = consoleExamples(text);
    assert.ok(examples.length > 0);
    const directory = temporaryDirectory();
    symlinkSync(join(projectRoot, 'bin'), join(directory.path, 'bin'));
    const shell = new Shell(directory.path, isolated('bash', []));
    t.after(() => shell.end().then(directory.dispose));
    const type = async (command: string): Promise<string> => {
      const printed = await shell.run(command);
      for (const address of serversOf(command)) await shell.run(untilHealthy(address));
      if (command.includes('--name m2 --join')) await shell.run(UNTIL_PROMOTED);
      return printed;
    };

    const programs = quote(`${join(projectRoot, 'bin')}:${dirname(process.execPath)}`);
    await shell.run(`exec 2>&1; export PATH=${programs}:$PATH TMPDIR=$PWD`);
    for (const command of setUp?.(text) ?? []) await type(command);
    for (const { command, output } of examples) {
      const lines = output.trimEnd().split('\n');
      const printed = await type(
        lines.at(-1) === '^C' ? interrupted(command, lines.length - 1) : answering(command, output),
      );
      assert.match(
        printed.trim(),
        patternOf(output),
        `${command}\nprinted:\n${printed}\nexpected:\n${output}`,
      );
    }
  });
}
