// Latency over long links. Each run has a network namespace of its own, for the device that delays its packets.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { buildGo, ctlOf, memberNode, programOf } from '../programs.ts';
import type { Figure, OwnClusterWorkload } from '../workload.ts';

const RUNNER = fileURLToPath(new URL('../distance-runner.js', import.meta.url));

export const distance: OwnClusterWorkload = {
  name: 'distance',
  what: 'three plaintext members 60 ms and then 2 ms apart, with a Go client beside one; a snapshot of a single member from 100 ms away',
  runWith: (contender, seconds) => {
    // It is built here, because the namespace has no network.
    const mirror = buildGo('bench/loadgen/mirror', 'mirror') as string;
    buildGo('bench/loadgen', 'loadgen');
    programOf(contender);
    const args = [RUNNER, contender, String(seconds), mirror, ...ctlOf('etcdctl', contender, memberNode)];
    const { status, stdout } = spawnSync('unshare', ['-rn', process.execPath, ...args], {
      stdio: ['ignore', 'pipe', 'inherit'],
      encoding: 'utf8',
    });
    if (status !== 0)
      throw new Error('distance failed; it needs unshare, ip, /dev/net/tun and user namespaces');
    return JSON.parse(stdout) as Figure[];
  },
};
