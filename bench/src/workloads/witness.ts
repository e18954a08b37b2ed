// A pair with a witness, beside three Go members. Each run has a network namespace of its own, for its packet filter.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { buildGo, programOf } from '../programs.ts';
import type { Figure, OwnClusterWorkload } from '../workload.ts';

const RUNNER = fileURLToPath(new URL('../witness/runner.js', import.meta.url));

export const witness: OwnClusterWorkload = {
  name: 'witness',
  what: 'two plaintext members with the default timers and a mock S3 server 50 ms away, or three Go members',
  runWith: (contender, seconds) => {
    // They are built here, because the namespace has no network.
    const incident = buildGo('bench/loadgen/incident', 'incident') as string;
    buildGo('bench/loadgen', 'loadgen');
    programOf(contender);
    const args = ['-rn', process.execPath, RUNNER, contender, String(seconds), incident];
    const { status, stdout } = spawnSync('unshare', args, {
      stdio: ['ignore', 'pipe', 'inherit'],
      encoding: 'utf8',
    });
    if (status !== 0) throw new Error('witness failed; it needs unshare, ip, nft and user namespaces');
    return JSON.parse(stdout) as Figure[];
  },
};
