// Clients × incidents, on Quorate and on Go etcd at the same time. Nothing that survives on Go etcd may be lost on Quorate.
// TEST_ONLY selects incidents, and BENCH_QUORATE another build's bin/etcd. The tables are written to .cache/incidents.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { buildGo, type Contender, programOf } from '../../../../../bench/dist/programs.js';
import { isolated } from '../../../harness/isolation.ts';
import { projectRoot } from '../../../harness/process.ts';
import { isSelected } from '../../../harness/settings.ts';
import { KUBERNETES_PROGRAMS } from '../control-plane.ts';
import { patroni } from '../patroni.ts';
import { check, type Scenario } from '../scenario.ts';
import { GRPC_JS } from '../shedding/grpc-js.ts';
import { buildGoDriver, JETCD, type Library, ROWS } from './clients.ts';
import {
  INCIDENTS,
  type Incident,
  type Outcome,
  type Outcomes,
  type Plan,
  requestGapMs,
  requestsOf,
  titleOf,
} from './table.ts';

/** Elections and TCP's retransmissions end an incident at a random time, so the requests of this long may fare differently. */
const JITTER_MS = 2400;
const REPORTS = join(projectRoot, '.cache/incidents');

/** @returns the function that waits for the outcomes of the next incident */
function startStage(contender: Contender, plan: Plan): () => Promise<Outcomes> {
  mkdirSync(contender);
  const args = [fileURLToPath(new URL('main.js', import.meta.url)), contender, JSON.stringify(plan)];
  const child = spawn(...isolated(process.execPath, args), {
    cwd: contender,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return async () => JSON.parse((await lines.next()).value ?? assert.fail(`the run on ${contender} failed`));
}

function describe({ requests, failed, lost }: Outcome): string {
  const errors = new Set(failed.map((error) => `"${error.slice(-60)}"`));
  return [`${failed.length}/${requests} failed`, ...errors, ...lost.map(({ what }) => `lost ${what}`)].join(
    ', ',
  );
}

export function regressions(incident: Incident, name: string, ours: Outcome, theirs: Outcome): string[] {
  const { fault, seconds } = incident;
  const { copies = 1, maxFailed = Number.POSITIVE_INFINITY } = ROWS.find((row) => row.name === name) ?? {};
  const found = ours.lost
    .filter(({ what }) => !theirs.lost.some((other) => other.what === what))
    .map(({ what, reason }) => `lost its ${what}: ${reason}`);
  // The jitter alone would excuse every request of a short incident.
  const margin = Math.min(JITTER_MS / requestGapMs(incident), requestsOf(incident) / 2);
  const isWorse = ours.failed.length > theirs.failed.length + copies * margin;
  const missesTarget =
    seconds >= 20 && fault !== 'partition of all' && ours.failed.length >= maxFailed * ours.requests;
  if (isWorse || missesTarget) {
    const errors = [...new Set(ours.failed)].join('; ');
    found.push(
      `${ours.failed.length} of ${ours.requests} requests failed, and ${theirs.failed.length} on Go etcd: ${errors}`,
    );
  }
  return found;
}

function comparison(title: string, plan: Plan, programs: readonly string[] = []): Scenario {
  return {
    title,
    programs: ['go', 'nft', 'haproxy', '/usr/lib/python3/dist-packages/etcd3gw', GRPC_JS, ...programs],
    async run() {
      const incidents = plan.incidents.filter((incident) => isSelected(titleOf(incident)));
      assert.ok(incidents.length > 0, 'TEST_ONLY selects no incident');
      // Built here, so that the two runs do not write the same files.
      buildGoDriver();
      buildGo('bench/loadgen/slowdisk', 'slowdisk');
      programOf('go-etcd');
      const [onQuorate, onGo] = [
        startStage('quorate', { ...plan, incidents }),
        startStage('go-etcd', { ...plan, incidents }),
      ];
      const report = join(REPORTS, `${title.replaceAll(' ', '-')}.md`);
      mkdirSync(REPORTS, { recursive: true });
      writeFileSync(report, '| Incident | Client | Go etcd | Quorate |\n|---|---|---|---|\n');

      check('no client loses what it keeps on Go etcd, and no acknowledged put is lost or applied twice');
      const found: string[] = [];
      for (const incident of incidents) {
        const [quorate, go] = await Promise.all([onQuorate(), onGo()]);
        for (const [name, ours] of Object.entries(quorate)) {
          const theirs = go[name] as Outcome;
          appendFileSync(
            report,
            `| ${titleOf(incident)} | ${name} | ${describe(theirs)} | ${describe(ours)} |\n`,
          );
          const judged = plan.isUntimed === true ? { ...ours, failed: [] } : ours;
          found.push(
            ...regressions(incident, name, judged, theirs).map(
              (text) => `${titleOf(incident)}: ${name}: ${text}`,
            ),
          );
        }
      }
      assert.ok(found.length === 0, found.join('\n'));
    },
  };
}

const LIGHT: Library[] = ['go', 'etcd3', 'grpc', 'gateway'];

export const shortIncidents: Scenario = comparison('a short incident beside Go etcd', {
  incidents: INCIDENTS.slice(0, 1),
  libraries: LIGHT,
  isUntimed: true,
  hasAuth: true,
  hasPatroni: false,
});

export const allIncidents: readonly Scenario[] = [
  comparison(
    'incidents with auth',
    { incidents: INCIDENTS, libraries: [...LIGHT, 'quorate', 'jetcd'], hasAuth: true, hasPatroni: false },
    ['java', JETCD],
  ),
  comparison(
    'incidents without auth',
    {
      incidents: INCIDENTS,
      libraries: [...LIGHT, 'quorate', 'jetcd', 'kubernetes'],
      hasAuth: false,
      hasPatroni: true,
    },
    ['java', JETCD, ...KUBERNETES_PROGRAMS, ...patroni.programs],
  ),
];
