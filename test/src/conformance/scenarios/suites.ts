// The conformance suites that consist of scenarios, and the runner that starts each scenario as a process.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isolated, noIsolation } from '../../harness/isolation.ts';
import { temporaryDirectory } from '../../harness/process.ts';
import type { CheckResult, SuiteResult } from '../report.ts';
import { isInstalled, runCommand } from '../run-command.ts';
import { compose, systemdUnit } from './deploy-members.ts';
import { monitoring } from './deploy-monitoring.ts';
import { etcd33 } from './etcd33.ts';
import { bitnami } from './helm/bitnami.ts';
import { chart } from './helm/chart.ts';
import { conventions } from './helm/conventions.ts';
import { helmLifecycle } from './helm/lifecycle.ts';
import { names } from './helm/names.ts';
import { standardTools } from './helm/standard-tools.ts';
import { upgrades } from './helm/upgrades.ts';
import { allIncidents, incidentsOfPair, shortIncidents } from './incidents/comparison.ts';
import { kubernetes } from './kubernetes.ts';
import { kubernetesFlood } from './kubernetes-flood.ts';
import { kubernetesObjects } from './kubernetes-objects.ts';
import { kubernetesPair } from './kubernetes-pair.ts';
import { kubernetesQuota } from './kubernetes-quota.ts';
import { patroni } from './patroni.ts';
import { CHECK_PREFIX, type Scenario } from './scenario.ts';
import { apiServerIncidents } from './shedding/api-server.ts';
import { clientLibraries } from './shedding/client-libraries.ts';
import { trial } from './trial.ts';

const SCENARIO_TIMEOUT_MS = 900_000;
const LOG_TAIL_CHARACTERS = 1500;

export const SCENARIO_SUITES: Readonly<Record<string, readonly Scenario[]>> = {
  deploy: [
    compose,
    systemdUnit,
    monitoring,
    chart,
    conventions,
    names,
    bitnami,
    ...upgrades,
    ...standardTools,
    ...helmLifecycle,
  ],
  kubernetes: [
    kubernetes,
    kubernetesObjects,
    kubernetesFlood,
    kubernetesQuota,
    kubernetesPair,
    apiServerIncidents,
  ],
  shedding: [clientLibraries, shortIncidents],
  incidents: allIncidents,
  'pair-incidents': incidentsOfPair,
  trial: [trial],
  patroni: [patroni],
  etcd33: [etcd33],
};

function logTails(directory: string): string[] {
  return readdirSync(directory)
    .filter((name) => name.endsWith('.log'))
    .map((name) => `--- ${name}\n${readFileSync(join(directory, name), 'utf8').slice(-LOG_TAIL_CHARACTERS)}`);
}

export async function runScenario({ title: suite, programs }: Scenario): Promise<SuiteResult> {
  const missing = programs.filter((program) => !isInstalled(program));
  const skipped = missing.length > 0 ? `not installed: ${missing.join(', ')}` : noIsolation;
  if (skipped !== false) return { suite, checks: [], skipped };

  const directory = temporaryDirectory();
  try {
    const child: [string, string[]] = [
      process.execPath,
      [fileURLToPath(new URL('child.js', import.meta.url)), suite],
    ];
    const { code, stdout, stderr } = await runCommand(...isolated(...child), {
      cwd: directory.path,
      env: { TMPDIR: directory.path },
      timeoutMs: SCENARIO_TIMEOUT_MS,
    });
    const checks = stdout
      .split('\n')
      .filter((line) => line.startsWith(CHECK_PREFIX))
      .map((line): CheckResult => ({ name: line.slice(CHECK_PREFIX.length), ok: true }));
    if (code !== 0) {
      const name = checks.pop()?.name ?? 'setup';
      checks.push({
        name,
        ok: false,
        detail: [stderr || 'timed out', ...logTails(directory.path)].join('\n'),
      });
    }
    return { suite, checks };
  } finally {
    directory.dispose();
  }
}
