// Clients × incidents, on two clusters at the same time. Nothing that survives on Go etcd may be lost on Quorate, and nothing that
// survives on three members may be lost on a pair.
// TEST_ONLY selects incidents, and BENCH_QUORATE another build's bin/etcd. The tables are written to .cache/incidents.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { buildGo, programOf } from '../../../../../bench/dist/programs.js';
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
  pairIncidents,
  requestGapMs,
  requestsOf,
  type Side,
  titleOf,
} from './table.ts';

/** Elections and TCP's retransmissions end an incident at a random time, so the requests of this long may fare differently. */
const JITTER_MS = 2400;
const NAMES: Record<Side, string> = { quorate: 'Quorate', 'go-etcd': 'Go etcd', pair: 'A pair' };
const REPORTS = join(projectRoot, '.cache/incidents');

/** @returns the function that waits for the outcomes of the next incident */
function startStage(side: Side, plan: Plan): () => Promise<Outcomes> {
  mkdirSync(side);
  const args = [fileURLToPath(new URL('main.js', import.meta.url)), side, JSON.stringify(plan)];
  const child = spawn(...isolated(process.execPath, args), {
    cwd: side,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return async () => JSON.parse((await lines.next()).value ?? assert.fail(`the run on ${side} failed`));
}

function describe({ requests, failed, lost }: Outcome): string {
  const errors = new Set(failed.map((error) => `"${error.slice(-60)}"`));
  return [`${failed.length}/${requests} failed`, ...errors, ...lost.map(({ what }) => `lost ${what}`)].join(
    ', ',
  );
}

export function regressions(
  incident: Incident,
  name: string,
  ours: Outcome,
  theirs: Outcome,
  subject: Side = 'quorate',
): string[] {
  const { fault, seconds } = incident;
  const {
    endpoints = 'one',
    copies = 1,
    maxFailed = Number.POSITIVE_INFINITY,
  } = ROWS.find((row) => row.name === name) ?? {};
  const found = ours.lost
    .filter(({ what }) => !theirs.lost.some((other) => other.what === what))
    .map(({ what, reason }) => `lost its ${what}: ${reason}`);
  // The jitter alone would excuse every request of a short incident.
  const margin = Math.min(JITTER_MS / requestGapMs(incident), requestsOf(incident) / 2);
  // A frozen member sends nobody away. It gets half of the requests in place of a third, and behind a balancer two of three clients.
  const shares = { all: 3 / 2, balancer: 2, one: 1 };
  const share = subject === 'pair' && fault === 'frozen process' && copies > 1 ? shares[endpoints] : 1;
  const isWorse = ours.failed.length > share * theirs.failed.length + copies * margin;
  const missesTarget =
    seconds >= 20 && fault !== 'partition of all' && ours.failed.length >= maxFailed * ours.requests;
  if (isWorse || missesTarget) {
    const errors = [...new Set(ours.failed)].join('; ');
    found.push(
      `${ours.failed.length} of ${ours.requests} requests failed, and ${theirs.failed.length} on the other cluster: ${errors}`,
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
      const [subject, reference] = plan.sides;
      if (reference === 'go-etcd') programOf(reference);
      const onSubject = startStage(subject, { ...plan, incidents });
      const onReference = startStage(reference, { ...plan, incidents });
      const report = join(REPORTS, `${title.replaceAll(' ', '-')}.md`);
      mkdirSync(REPORTS, { recursive: true });
      writeFileSync(
        report,
        `| Incident | Client | ${NAMES[reference]} | ${NAMES[subject]} |\n|---|---|---|---|\n`,
      );

      check(
        `no client loses what it keeps on ${NAMES[reference]}, and no acknowledged put is lost or applied twice`,
      );
      const found: string[] = [];
      for (const incident of incidents) {
        const [outcomes, expected] = await Promise.all([onSubject(), onReference()]);
        for (const [name, ours] of Object.entries(outcomes)) {
          const theirs = expected[name] as Outcome;
          appendFileSync(
            report,
            `| ${titleOf(incident)} | ${name} | ${describe(theirs)} | ${describe(ours)} |\n`,
          );
          const judged = plan.isUntimed === true ? { ...ours, failed: [] } : ours;
          found.push(
            ...regressions(incident, name, judged, theirs, subject).map(
              (text) => `${titleOf(incident)}: ${name}: ${text}`,
            ),
          );
        }
      }
      assert.ok(found.length === 0, found.join('\n'));
    },
  };
}

const BESIDE_GO = ['quorate', 'go-etcd'] as const;
const LIGHT: Library[] = ['go', 'etcd3', 'grpc', 'gateway'];

export const shortIncidents: Scenario = comparison('a short incident beside Go etcd', {
  incidents: INCIDENTS.slice(0, 1),
  libraries: LIGHT,
  sides: BESIDE_GO,
  isUntimed: true,
  hasAuth: true,
  hasPatroni: false,
});

export const allIncidents: readonly Scenario[] = [
  comparison(
    'incidents with auth',
    {
      incidents: INCIDENTS,
      libraries: [...LIGHT, 'quorate', 'jetcd'],
      sides: BESIDE_GO,
      hasAuth: true,
      hasPatroni: false,
    },
    ['java', JETCD],
  ),
  comparison(
    'incidents without auth',
    {
      incidents: INCIDENTS,
      libraries: [...LIGHT, 'quorate', 'jetcd', 'kubernetes'],
      sides: BESIDE_GO,
      hasAuth: false,
      hasPatroni: true,
    },
    ['java', JETCD, ...KUBERNETES_PROGRAMS, ...patroni.programs],
  ),
];

export const incidentsOfPair: readonly Scenario[] = [false, true].map((hitsLeader) =>
  comparison(
    `incidents of a pair's ${hitsLeader ? 'leader' : 'follower'}`,
    {
      incidents: pairIncidents({ hitsLeader }),
      libraries: [...LIGHT, 'quorate', 'jetcd', ...(hitsLeader ? [] : (['kubernetes'] as const))],
      sides: ['pair', 'quorate'],
      hasAuth: hitsLeader,
      hasPatroni: !hitsLeader,
    },
    [
      'mkfs.ext4',
      'fallocate',
      'fsfreeze',
      'java',
      JETCD,
      ...(hitsLeader ? [] : [...KUBERNETES_PROGRAMS, ...patroni.programs]),
    ],
  ),
);
