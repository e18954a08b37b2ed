// etcd 3.7's black-box suites, tests/e2e and tests/common, run on Quorate. Their ports are fixed, so each test runs in
// a network namespace of its own that has only loopback.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { command, projectRoot, temporaryDirectory } from '../harness/process.ts';
import { tool } from '../harness/tools.ts';
import { mapConcurrently } from '../harness/worker-pool.ts';
import { exclusionOf } from './etcd-suites-excluded.ts';
import type { CheckResult, SuiteResult } from './report.ts';
import { type CommandResult, isInstalled, runCommand } from './run-command.ts';

const MODULE = 'go.etcd.io/etcd/tests/v3';
const SUITES = ['e2e', 'common'] as const;
const TOOLS = ['etcdctl', 'etcdutl'] as const;
export const BINARIES = tool('etcd-suites');
export const LOGS = join(projectRoot, '.cache', 'etcd-suites-logs');
const TEST_TIMEOUT_SECONDS = 900;
const PREVIOUS_RELEASE = join(BINARIES, 'etcd-previous');
/** The tests that skip themselves without Go etcd 3.6. */
const NEEDS_PREVIOUS_RELEASE =
  /^e2e\/Test(Downgrade|MixVersions|ReleaseUpgrade|ClusterUpgrade|V2Deprecation)/;

/**
 * These tests return before their process has exited. Run alone, they can fail the suite's final check for leaked goroutines,
 * also with Go etcd, so each runs together with a later test.
 */
const FOLLOWED_BY: Readonly<Record<string, string>> = {
  'e2e/TestEtcdExampleConfig': 'TestEtcdMultiPeer',
  'e2e/TestEtcdUnixPeers': 'TestEtcdTLSVersion',
  'e2e/TestGrpcproxyAndCommonName': 'TestBootstrapDefragFlag',
  'e2e/TestGrpcproxyAndListenCipherSuite': 'TestBootstrapDefragFlag',
};

/** Addresses that a test names besides loopback. They are assigned to the loopback interface of its namespace. */
const LOCAL_ADDRESSES: Readonly<Record<string, readonly string[]>> = {
  // The peer URL of a learner that is never started.
  'e2e/TestCtlV3MemberAddAsLearnerWithOneMemberDown': ['10.0.0.12'],
  // The test takes the source address of the route to this one as the host's address.
  'e2e/TestEtcdPeerLocalAddr': ['8.8.8.8'],
};

export interface EtcdSuiteOptions {
  /** Selects tests by `suite/TestName`. */
  readonly only: RegExp;
  /** Whose etcdctl and etcdutl the tests run. */
  readonly tools: 'go' | 'quorate';
  readonly jobs: number;
}

function go(module: string, ...args: string[]): string {
  return execFileSync('go', args, {
    cwd: join(projectRoot, 'test', 'peers', module),
    env: { ...process.env, GOTOOLCHAIN: 'local', GOFLAGS: '-modcacherw -buildvcs=false' },
    encoding: 'utf8',
  });
}

export function buildMissing(suites: readonly string[], tools: readonly string[]): void {
  const build = (name: string, verb: readonly string[], target: string): void => {
    const flags = '-ldflags=-s -X go.etcd.io/etcd/api/v3/version.Version=3.7.0';
    if (!existsSync(join(BINARIES, name)))
      go('go-suites', ...verb, flags, '-o', join(BINARIES, name), target);
  };
  for (const suite of suites) build(suite, ['test', '-c', '-vet=off', '-tags=e2e'], `${MODULE}/${suite}`);
  for (const name of tools) build(name, ['build'], `go.etcd.io/etcd/${name}/v3`);
}

function buildPreviousRelease(): void {
  if (existsSync(PREVIOUS_RELEASE)) return;
  go('go-previous', 'build', '-ldflags=-s', '-o', PREVIOUS_RELEASE, 'go.etcd.io/etcd/server/v3');
}

/** Creates the folders that the tests find relative to their working directory, `tests/NAME`. */
export function layOut(root: string, tools: EtcdSuiteOptions['tools']): void {
  for (const name of ['bin', 'tests']) mkdirSync(join(root, name));
  const { Dir } = JSON.parse(go('go-suites', 'mod', 'download', '-json', MODULE)) as { Dir: string };
  symlinkSync(join(Dir, 'fixtures'), join(root, 'tests', 'fixtures'));
  symlinkSync(join(projectRoot, 'deploy', 'etcd.conf.yml'), join(root, 'etcd.conf.yml.sample'));
  symlinkSync(command('etcd'), join(root, 'bin', 'etcd'));
  for (const name of TOOLS) {
    symlinkSync(tools === 'go' ? join(BINARIES, name) : command(name), join(root, 'bin', name));
  }
}

/** Judges a run of a Go test with `-test.v`, and keeps its output. @returns undefined if the test skipped itself */
export function judgeGoTest(
  name: string,
  { code, stdout, stderr }: CommandResult,
  startedMs: number,
): CheckResult | undefined {
  const test = name.slice(name.indexOf('/') + 1);
  const log = join(LOGS, `${name.replace('/', '-')}.log`);
  mkdirSync(LOGS, { recursive: true });
  writeFileSync(log, stdout + stderr);
  const ok = code === 0 && stdout.includes(`--- PASS: ${test} `);
  // Go also reports a pass when every subtest skipped itself.
  const skipped = code === 0 && stdout.includes('--- SKIP: ') && !stdout.includes(`--- PASS: ${test}/`);
  const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
  console.log(`${skipped ? 'skip' : ok ? 'pass' : 'FAIL'} ${name} ${seconds} s`);
  return skipped ? undefined : { name, ok, detail: `see ${log}` };
}

/** `results` are those of `judgeGoTest`, in the order of `names`. */
export function suiteResult(
  suite: string,
  names: readonly string[],
  results: readonly (CheckResult | undefined)[],
): SuiteResult {
  const skippedChecks = names.filter((_, at) => results[at] === undefined);
  return { suite, checks: results.filter((result) => result !== undefined), skippedChecks };
}

async function runTest(
  root: string,
  name: string,
  tools: EtcdSuiteOptions['tools'],
): Promise<CheckResult | undefined> {
  const [suite, test] = name.split('/') as [string, string];
  const cwd = join(root, 'tests', `${suite}-${test}`);
  mkdirSync(cwd);
  const pattern = name in FOLLOWED_BY ? `${test}|${FOLLOWED_BY[name]}` : test;
  const flags = ['-test.v', `-test.run=^(${pattern})$`, `-test.timeout=${TEST_TIMEOUT_SECONDS}s`];
  if (NEEDS_PREVIOUS_RELEASE.test(name)) flags.push(`-bin-last-release=${PREVIOUS_RELEASE}`);
  const startedMs = performance.now();
  const testCommand = isolated(join(BINARIES, suite), flags, { localAddresses: LOCAL_ADDRESSES[name] });
  const result = await runCommand(...testCommand, {
    cwd,
    env: {
      // The suites start thousands of processes.
      NODE_COMPILE_CACHE: join(root, 'compile-cache'),
      ...(tools === 'quorate' ? { ETCDCTL_OUTPUT_VERSION: '3.7' } : {}),
    },
    timeoutMs: (TEST_TIMEOUT_SECONDS + 10) * 1000,
  });
  return judgeGoTest(name, result, startedMs);
}

/** Builds the suites where needed, and runs the selected tests that are not excluded. */
export async function etcdSuites({ only, tools, jobs }: EtcdSuiteOptions): Promise<SuiteResult> {
  const title = `etcd 3.7's suites, ${tools === 'go' ? "Go's" : "Quorate's"} etcdctl`;
  const skipped = isInstalled('go') ? noIsolation : 'Go is not installed';
  if (skipped !== false) return { suite: title, checks: [], skipped };
  buildMissing(SUITES, TOOLS);
  const directory = temporaryDirectory();
  try {
    layOut(directory.path, tools);
    const names = SUITES.flatMap((suite) => {
      const listed = execFileSync(join(BINARIES, suite), ['-test.list=.'], { encoding: 'utf8' });
      return (listed.match(/^Test\w+/gm) ?? []).map((test) => `${suite}/${test}`);
    }).filter((name) => only.test(name));
    if (names.some((name) => NEEDS_PREVIOUS_RELEASE.test(name))) buildPreviousRelease();
    const selected = names.filter((name) => {
      const reason = exclusionOf(name);
      if (reason !== undefined) console.log(`excluded ${name}: ${reason}`);
      return reason === undefined;
    });
    const results = await mapConcurrently(selected, jobs, (name) => runTest(directory.path, name, tools));
    return suiteResult(title, selected, results);
  } finally {
    directory.dispose();
  }
}
