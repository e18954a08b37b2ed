// etcd 3.7's robustness suite, unmodified: it injects a fault under load, then checks linearizability, watches and the WAL.
import { mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';
import { BINARIES, buildMissing, LOGS, layOut } from './etcd-suites.ts';
import type { CheckResult, SuiteResult } from './report.ts';
import { isInstalled, runCommand } from './run-command.ts';

const SUITE = "etcd 3.7's robustness suite";
const TIMEOUT_SECONDS = 600;

const TRAFFIC = [
  'EtcdHighTraffic',
  'EtcdTrafficDeleteLeases',
  'KubernetesHighTraffic',
  'KubernetesLowTraffic',
];
/** The other regression scenarios need failpoints in the Go server. */
const REGRESSIONS = ['Issue13766', 'Issue15220', 'Issue15271', 'Issue20221'];
const SCENARIOS = [
  ...TRAFFIC.flatMap((name) =>
    [1, 3].map((size) => `TestRobustnessExploratory/${name}/ClusterOfSize${size}`),
  ),
  ...REGRESSIONS.map((name) => `TestRobustnessRegression/${name}`),
];

/**
 * These wait for a member to fall behind, but block only the streams that its peers have opened. Once those time out, it responds
 * by POST and keeps up. Unless the machine sends 512 appends before then, the fault would never take effect.
 */
const NEEDS_LASTING_PARTITION = /Issue(15271|20221)$/;

/** These stop members that are behind the suite's peer proxies. */
const RESTARTS_BEHIND_PROXY = /ClusterOfSize3$/;

/**
 * A proxy stops accepting for good once its member has refused 17 connections, because nothing reads its queue of errors.
 * This rule drops the refusals of the peer ports, so that the proxy waits for the member instead.
 */
const DROP_REFUSALS = `table ip peers {
  chain refusals {
    type filter hook output priority 0;
    tcp sport { 20001, 20006, 20011 } tcp flags rst tcp sequence 0 drop;
  };
}`;

/** The suite panics on a lease checkpoint in the WAL, and cannot pass on a variable whose value contains `=`. */
const LAUNCHER = `#!/bin/sh
export ETCD_FEATURE_GATES=LeaseCheckpoint=false
exec node --require "$0-failpoints.cjs" --require "$0-threads.cjs" "$0-quorate" "$@"
`;

async function runScenario(root: string, name: string): Promise<CheckResult> {
  const pattern = name.split('/').map((part) => `^${part}$`);
  const flags = ['-test.v', `-test.run=${pattern.join('/')}`, `-test.timeout=${TIMEOUT_SECONDS}s`];
  const suite = join(BINARIES, 'robustness');
  const command = RESTARTS_BEHIND_PROXY.test(name)
    ? isolated('sh', ['-c', 'nft "$0" && exec "$@"', DROP_REFUSALS, suite, ...flags])
    : isolated(suite, flags);
  const { code, stdout, stderr } = await runCommand(...command, {
    cwd: join(root, 'tests', 'robustness'),
    env: {
      RESULTS_DIR: join(LOGS, 'robustness-results'),
      ...(NEEDS_LASTING_PARTITION.test(name) && { ETCD_RAFT_READ_TIMEOUT: '60s' }),
    },
    timeoutMs: (TIMEOUT_SECONDS + 10) * 1000,
  });
  const log = join(LOGS, `${name.replaceAll('/', '-')}.log`);
  writeFileSync(log, stdout + stderr);
  const ok = code === 0 && stdout.includes(`--- PASS: ${name} `);
  console.log(`${ok ? 'pass' : 'FAIL'} ${name}`);
  return { name, ok, detail: `see ${log}` };
}

/** Runs the selected scenarios one at a time, because each demands a minimum throughput. */
export async function etcdRobustness(only: RegExp): Promise<SuiteResult> {
  const missing = ['go', 'nft'].find((program) => !isInstalled(program));
  const skipped = missing === undefined ? noIsolation : `${missing} is not installed`;
  if (skipped !== false) return { suite: SUITE, checks: [], skipped };
  buildMissing(['robustness'], []);
  mkdirSync(LOGS, { recursive: true });
  const directory = temporaryDirectory();
  try {
    layOut(directory.path, 'quorate');
    mkdirSync(join(directory.path, 'tests', 'robustness'));
    const etcd = join(directory.path, 'bin', 'etcd');
    renameSync(etcd, `${etcd}-quorate`);
    const scripts = join(projectRoot, 'scripts', 'test');
    symlinkSync(join(scripts, 'emulate', 'no-failpoints.cjs'), `${etcd}-failpoints.cjs`);
    // The suite rejects a run as unreliable if its first second has fewer than 100 requests.
    symlinkSync(join(scripts, 'background-v8-threads.cjs'), `${etcd}-threads.cjs`);
    writeFileSync(etcd, LAUNCHER, { mode: 0o755 });
    const checks: CheckResult[] = [];
    for (const name of SCENARIOS) if (only.test(name)) checks.push(await runScenario(directory.path, name));
    return { suite: SUITE, checks };
  } finally {
    directory.dispose();
  }
}
