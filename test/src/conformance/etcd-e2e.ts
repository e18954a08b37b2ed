// etcd's own end-to-end suite (3.4, from Debian's source package) with Go's etcdctl.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { command, temporaryDirectory } from '../harness/process.ts';
import { GO_ETCD, GO_ETCDCTL, tool } from '../harness/tools.ts';
import { mapConcurrently } from '../harness/worker-pool.ts';
import { judgeGoTest, suiteResult } from './etcd-suites.ts';
import type { CheckResult, SuiteResult } from './report.ts';
import { isInstalled, runCommand } from './run-command.ts';

const GOCODE = '/usr/share/gocode';
const SUITE = 'go.etcd.io/etcd/tests/e2e';
const GO = existsSync('/usr/lib/go-1.19/bin/go') ? '/usr/lib/go-1.19/bin/go' : '/usr/bin/go';

/** Why the suite cannot be built here, or undefined. */
function missing(): string | undefined {
  if (!existsSync(join(GOCODE, 'src', SUITE))) return 'golang-etcd-server-dev is not installed';
  if (!existsSync(GO)) return 'golang-go is not installed';
  if (noIsolation !== false) return noIsolation;
  return isInstalled(GO_ETCDCTL) ? undefined : 'etcd-client is not installed';
}

/** The tests mostly wait, for elections and commands. */
const JOBS = 3;
/** It starts etcdctl 400 times within a fixed minute, which needs both cores of a small machine. */
const RUNS_ALONE = 'TestCtlV3AuthCertCNWithWithConcurrentOperation';

/** Tests that do not apply, by name, with the reason. */
const waiting: readonly (readonly [pattern: RegExp, reason: string])[] = [
  [/TestV3Metrics|CipherSuitesValid/, 'they want the version 3.4.23 in the metrics'],
  [/TestCtlV3Alarm$/, "/health names its reason, as etcd has done since 3.5, and the test wants 3.4's body"],
  [/TestCtlV2BackupV3|TestCtlV3Migrate|TestEtcdCorruptHash/, "they open the member's store as a bbolt file"],
  [/TestEtcdPeerCNAuth/, 'it expects a TLS alert that Node.js cannot send'],
  [/TestEtcdPeerNameAuth/, 'it expects two members to found a cluster while they refuse the third'],
  [
    /TestCtlV2AuthWithCommonName/,
    "it needs guests to have every key, or a certificate's issuer to name its user",
  ],
  [/TestEtcdExampleConfig/, "the sample file is not in Debian's package"],
];

/** Why a test is left out, or undefined. */
function leftOut(name: string): string | undefined {
  return waiting.find(([pattern]) => pattern.test(name))?.[1];
}

/** Runs the tests that match `only` and apply, each once and in a private network. */
export async function etcdE2e(server: 'go' | 'quorate', only: RegExp): Promise<SuiteResult> {
  const suite = "etcd 3.4's e2e suite";
  const reason = missing();
  if (reason !== undefined) return { suite, checks: [], skipped: reason };
  const directory = temporaryDirectory();
  try {
    const binary = tool('etcd-3.4-e2e');
    if (!existsSync(binary)) {
      const built = spawnSync(GO, ['test', '-c', '-vet=off', '-o', binary, SUITE], {
        env: {
          ...process.env,
          GO111MODULE: 'off',
          GOPATH: GOCODE,
          GOFLAGS: '',
          GOCACHE: process.env['GOCACHE'] ?? join(directory.path, 'cache'),
        },
        encoding: 'utf8',
      });
      if (built.status !== 0) return { suite, checks: [{ name: 'build', ok: false, detail: built.stderr }] };
    }
    const bin = join(directory.path, 'bin');
    mkdirSync(bin);
    symlinkSync(server === 'go' ? GO_ETCD : command('etcd'), join(bin, 'etcd'));
    symlinkSync(GO_ETCDCTL, join(bin, 'etcdctl'));
    // The tests find their certificates under ../../integration, and create sockets in their working directory.
    symlinkSync(join(GOCODE, 'src', SUITE, '../../integration'), join(directory.path, 'integration'));
    mkdirSync(join(directory.path, 'tests'));
    const runTest = async (name: string): Promise<CheckResult | undefined> => {
      const args = ['-test.v', '-test.run', `^${name}$`, '-test.timeout', '90s', '-bin-dir', bin];
      const cwd = mkdtempSync(join(directory.path, 'tests', 'e2e-'));
      const startedMs = performance.now();
      // The suite's final check takes a running finalizer for a leaked goroutine. Without collections, none runs.
      // It does the same with the test's own goroutine, if that is still returning on another processor.
      const env = { GOGC: 'off', GOMAXPROCS: '1' };
      const result = await runCommand(...isolated(binary, args), { cwd, env, timeoutMs: 100_000 });
      return judgeGoTest(`e2e34/${name}`, result, startedMs);
    };
    const { stdout } = await runCommand(binary, ['-test.list', '.*']);
    const names = stdout.split('\n').filter((line) => line.startsWith('Test') && only.test(line));
    for (const [pattern, reason] of waiting) {
      const left = names.filter((name) => pattern.test(name));
      if (left.length > 0) console.log(`left out, ${reason}: ${left.join(' ')}`);
    }
    const selected = names.filter((name) => leftOut(name) === undefined);
    const shared = selected.filter((name) => name !== RUNS_ALONE);
    const results = await mapConcurrently(shared, JOBS, runTest);
    if (selected.includes(RUNS_ALONE))
      results.splice(selected.indexOf(RUNS_ALONE), 0, await runTest(RUNS_ALONE));
    return suiteResult(suite, selected, results);
  } finally {
    directory.dispose();
  }
}
