// What the clients of three members notice of an incident. Each run has a network namespace of its own, for its packet filter.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { INCIDENT_SECONDS, type IncidentResult, incidents, PLOTTED_INCIDENT } from '../incidents.ts';
import { freezeObstacle } from '../loop-volume.ts';
import { buildGo, programOf } from '../programs.ts';
import type { OwnClusterWorkload } from '../workload.ts';

const RUNNER = fileURLToPath(new URL('../incident-runner.js', import.meta.url));

const workloads = Object.entries(incidents).map(
  ([name, { row, ownVolumes }]): OwnClusterWorkload => ({
    name,
    what: `${row}; a fault lasts ${INCIDENT_SECONDS} s`,
    runWith: (contender) => {
      const obstacle = ownVolumes ? freezeObstacle() : undefined;
      if (obstacle !== undefined) {
        console.error(`skipping ${name}: ${obstacle}`);
        return [];
      }
      // Built here, because the namespace has no network.
      const load = buildGo('bench/loadgen/incident', 'incident') as string;
      buildGo('bench/loadgen/slowdisk', 'slowdisk');
      programOf(contender);
      const { status, stdout } = spawnSync(
        'unshare',
        // The root of a user namespace cannot mount an image.
        [ownVolumes ? '-mn' : '-rn', process.execPath, RUNNER, contender, name, load],
        {
          stdio: ['ignore', 'pipe', 'inherit'],
          encoding: 'utf8',
        },
      );
      if (status !== 0) throw new Error(`${name} failed; it needs unshare, ip, nft and user namespaces`);
      const result = JSON.parse(stdout) as IncidentResult;
      console.error(`${result.failed} of ${result.requests} failed`, result.errors);
      const timeline = name === PLOTTED_INCIDENT ? result.seconds.slice(0, INCIDENT_SECONDS) : [];
      return [
        { row, name: 'failed', unit: '%', value: (100 * result.failed) / result.requests },
        { row, name: 'last failed request began', unit: 's', value: result.lastFailure },
        { row, name: 'p99', unit: 'ms', value: result.p99Ms },
        { row, name: 'longest watch silence', unit: 's', value: result.watchSilence },
        { row, name: 'leases lost', unit: '', value: result.leasesLost },
        ...timeline.map(({ requests, failed }, at) => ({
          row,
          name: `failed in second ${at + 1}`,
          unit: '%',
          value: (100 * failed) / Math.max(1, requests),
        })),
      ];
    },
  }),
);

export const incidentWorkloads = workloads.filter(({ name }) => name !== PLOTTED_INCIDENT);
export const plottedIncident = workloads.filter(({ name }) => name === PLOTTED_INCIDENT);
