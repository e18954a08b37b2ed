// Runs the same commands of Debian's etcdctl against Quorate and Go etcd, and compares their output.
import { clusterSpecificHeaderFields } from '@quorate/proto';
import { command } from '../harness/process.ts';
import { type Countdown, nameRemainder } from './countdown.ts';
import type { CheckResult, SuiteResult } from './report.ts';
import { type CommandResult, runCommand } from './run-command.ts';

const DEBIAN_ETCDCTL = '/usr/bin/etcdctl';
const HEADER_NAMES = clusterSpecificHeaderFields()
  .map(({ name }) => name)
  .join('|');
/** Numbers that differ between clusters, as `-w json` and `-w fields` print them: `"member_id":1` and `"MemberID" : 1`. */
const JSON_IDS = new RegExp(`"(${HEADER_NAMES}|ID)":\\d+`, 'g');
const FIELD_IDS = new RegExp(`"(${HEADER_NAMES.replaceAll('_', '')})" : \\d+`, 'gi');

/** One command line, with what is typed into it. */
interface Step {
  readonly args: readonly string[];
  readonly input?: string;
}

const step = (line: string, input?: string): Step => ({
  args: line.split(' ').map((word) => word.replaceAll('␠', ' ').replace(/^''$/, '')),
  ...(input === undefined ? {} : { input }),
});

const v3Steps: readonly Step[] = [
  step('put a 1'),
  step('put a 2 --prev-kv'),
  step("put empty ''"),
  step('get a'),
  step('get none'),
  step('get a -w json'),
  step('get a -w fields'),
  step('get a -w protobuf'),
  step('get a --hex'),
  ...Array.from({ length: 5 }, (_, n) => step(`put range/${n} v${4 - n}`)),
  step('get range/ --prefix'),
  step('get range/ --prefix --keys-only'),
  step('get range/ --prefix --limit 2 -w json'),
  step('get range/ --prefix --order DESCEND --sort-by KEY'),
  step('get range/ --prefix --sort-by VALUE --order ASCEND --print-value-only'),
  step('get range/1 range/3'),
  step('get range/3 --from-key'),
  step('get a --rev 2'),
  step('get a --rev 100000'),
  step('get range/ --prefix --sort-by MODIFY -w json'),
  step('put range/0 x --ignore-value'),
  step('put range/0 --ignore-value'),
  step('put nokey --ignore-value'),
  step('put range/0 y --ignore-lease'),
  step('put leased v --lease 7777'),
  step('del range/1'),
  step('del range/1'),
  step('del range/ --prefix --prev-kv'),
  step('get range/ --prefix -w json'),
  step('txn', 'value("a") = "2"\n\nput a 3\nget a\n\nput a 4\n\n'),
  step('txn -w json', 'mod("a") > "100"\n\nput a 5\n\nget a\ndel a\n\n'),
  step('txn', 'version("none") = "0"\ncreate("a") > "0"\n\nput none 1\n\n\n'),
  step('txn', 'bogus\n\n\n\n'),
  step('compaction 5'),
  step('compaction 5'),
  step('compaction 100000'),
  step('get a --rev 3'),
  step('get a --rev 5 -w json'),
  step('lease list'),
  step('lease revoke 1234'),
  step('lease timetolive 1234'),
  step('endpoint hashkv --rev 8 -w json'),
  step('endpoint health'),
  step('member list'),
  step('member list -w json'),
  step('alarm list'),
  step('alarm disarm'),
  step('defrag'),
  step('auth disable'),
  step('move-leader 1'),
  step('member remove 1'),
  step('member promote 1'),
  step('snapshot status /nonexistent'),
  step('get'),
  step('put'),
  step('bogus'),
  step('lease grant x'),
  step('get range/ --from-key --limit 9223372036854775807'),
  step('lock l true'),
  step('lock l -- false'),
  step('watch b a'),
  step('user add piped', 'pw\nwp\n'),
];

const v2Steps: readonly Step[] = [
  step('set /a 1'),
  step('get /a'),
  step('get /none'),
  step('-o extended get /a'),
  step('-o json get /a'),
  step('set /a 2 --swap-with-value 1'),
  step('set /a 3 --swap-with-value 1'),
  step('mk /a x'),
  step('mk /b x'),
  step('mkdir /d'),
  step('mkdir /d'),
  step('set /d x'),
  step('set /d/one 1'),
  step('setdir /e'),
  step('update /d/one 2'),
  step('update /d/none 2'),
  step('updatedir /e --ttl 100'),
  step('mk --in-order /queue x'),
  step('ls --sort /'),
  step('ls --sort -r -p /'),
  step('ls --sort -r /'),
  step('rm /d'),
  step('rmdir /d'),
  step('rm -r /d'),
  step('rm /a --with-value no'),
  step('rm /a'),
  step('rmdir /e'),
  step('member list'),
  step('cluster-health'),
  step('set /ttl x --ttl 100'),
  step('get -q /b'),
  step('set /html <&>'),
  step('-o json get /html'),
  step('-o json ls --sort /'),
  step('-o extended ls --sort /'),
  step('get /'),
  step('get /b --sort'),
  step('set /dash -- -5'),
  step('set /piped', 'from a pipe\n'),
  step('get /piped'),
  step('-o bogus get /b'),
  step('watch --after-index 1 /b'),
  step('member remove 1'),
];

/** A server, and the etcdctl that is used on it. */
interface Server {
  readonly etcdctl: string;
  readonly port: number;
  readonly peerPort: number;
  /** The TTL that was given last. */
  countdown?: Countdown;
}

/** Replaces the parts that necessarily differ between two clusters or two releases. */
function normalise({ code, stdout, stderr }: CommandResult, server: Server): string {
  return (
    `${stdout}--\n${stderr}exit ${code}\n`
      // Go's client library logs its retries; that is not etcdctl's output.
      .replace(/^\{"level":"warn".*retry_interceptor.*\n/gm, '')
      // It runs stty to ask for passwords, even without a terminal.
      .replace(/^stty: .*\n/gm, '')
      // Not within a longer number: ids may hold any digits.
      .replace(new RegExp(`\\b${server.peerPort}\\b`, 'g'), 'PEERPORT')
      .replace(new RegExp(`\\b${server.port}\\b`, 'g'), 'PORT')
      .replace(JSON_IDS, '"$1":N')
      .replace(FIELD_IDS, '"$1" : N')
      // IDs are printed without leading zeros, so one in 256 is shorter than 15 digits.
      .replace(/\b([0-9a-f]{15,16}|(?=\d*[a-f])[0-9a-f]{11,14})\b/g, 'ID')
      // A field of etcd 3.6 and later.
      .replace(/,"hash_revision":\d+/g, '')
      .replace(/took = [\d.]+[µm]?s/g, 'took = T')
      .replace(/took too long|\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'T')
      .replace(/"ts":"[^"]*"/g, '"ts":"T"')
      .replace(/endpoint:\/\/client-[0-9a-f-]+/g, 'endpoint://client-U')
      .replace(/[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g, 'UUID')
      .replace(/\[[\d. ]+\]|"attempt":\d+/g, '[N]')
      .replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d+ /g, '')
  );
}

/** Runs one step. Binary responses also contain IDs, so only their presence is compared. */
async function runStep(server: Server, api: '2' | '3', { args, input }: Step): Promise<string> {
  const url = api === '2' ? `http://127.0.0.1:${server.port}` : `127.0.0.1:${server.port}`;
  const isOurs = server.etcdctl === command('etcdctl');
  const [program, prefix] = isOurs ? [process.execPath, [server.etcdctl]] : [server.etcdctl, []];
  const fromMs = Date.now();
  const result = await runCommand(program, [...prefix, '--endpoints', url, ...args], {
    env: { ETCDCTL_API: api },
    ...(input === undefined ? {} : { input }),
  });
  const span = { fromMs, untilMs: Date.now() };
  if (args.includes('--ttl'))
    server.countdown = { ...span, seconds: Number(args[args.indexOf('--ttl') + 1]) };
  if (args.includes('protobuf'))
    return `${result.stdout.length > 20 ? 'protobuf' : result.stdout} exit ${result.code}`;
  const output = normalise(result, server);
  return server.countdown === undefined ? output : nameRemainder(output, server.countdown, span);
}

async function compare(
  suite: string,
  api: '2' | '3',
  steps: readonly Step[],
  ours: Server,
  theirs: Server,
): Promise<SuiteResult> {
  const checks: CheckResult[] = [];
  for (const next of steps) {
    const [mine, other] = await Promise.all([runStep(ours, api, next), runStep(theirs, api, next)]);
    checks.push({ name: next.args.join(' '), ok: mine === other, detail: `ours:\n${mine}theirs:\n${other}` });
  }
  return { suite, checks };
}

/** Where a server listens. */
interface Ports {
  readonly clientPort: number;
  readonly peerPort: number;
}

function serverAt({ clientPort, peerPort }: Ports, etcdctl: string): Server {
  return { etcdctl, port: clientPort, peerPort };
}

/** Runs Debian's etcdctl with both APIs against Quorate and Go etcd. Both servers must be fresh. */
export async function etcdctlOnBoth(ours: Ports, goEtcd: Ports): Promise<SuiteResult[]> {
  const [mine, other] = [serverAt(ours, DEBIAN_ETCDCTL), serverAt(goEtcd, DEBIAN_ETCDCTL)];
  return [
    await compare("Debian's etcdctl, v3", '3', v3Steps, mine, other),
    await compare("Debian's etcdctl, v2", '2', v2Steps, mine, other),
  ];
}

/** Runs Quorate's etcdctl and Debian's, each against a fresh Quorate server. Their outputs must be identical. */
export async function bothEtcdctls(one: Ports, other: Ports): Promise<SuiteResult[]> {
  const [mine, theirs] = [serverAt(one, command('etcdctl')), serverAt(other, DEBIAN_ETCDCTL)];
  return [
    await compare("our etcdctl beside Debian's, v3", '3', v3Steps, mine, theirs),
    await compare("our etcdctl beside Debian's, v2", '2', v2Steps, mine, theirs),
  ];
}
