// Sends the same random requests to Quorate and to Go etcd. Their responses must be equal, except for IDs, terms and times. A
// seed reproduces the requests.

import { Draw } from '@quorate/simulator';
import { TestCluster, type TestMember } from '../../harness/cluster.ts';
import { smallBuild } from '../../harness/small-build.ts';
import { hasGoEtcd } from '../../harness/tools.ts';
import type { SuiteResult } from '../report.ts';
import { Differences, TIMEOUT_MS } from './differences.ts';
import { compareV2 } from './v2-comparison.ts';
import { V2Requests } from './v2-requests.ts';
import { compareV3 } from './v3-comparison.ts';
import { V3Requests } from './v3-requests.ts';

/** Only the responses matter here, and more requests can run without syncs. */
const ARGS = ['--unsafe-no-fsync'];

/** With small limits, snapshots also fall between the requests. */
const SMALL_ARGS = ['--snapshot-count=100'];

/**
 * Sends `count` requests of each API. Both members are defragmented after the first and the third quarter, and are killed and
 * started again in the middle.
 */
export async function randomRequests(
  seed: number,
  count: number,
  { smallLimits = false } = {},
): Promise<SuiteResult> {
  const suite = `${count} random requests to each API${smallLimits ? ' with small limits' : ''}, seed ${seed}`;
  if (!hasGoEtcd) return { suite, checks: [], skipped: 'etcd-server is not installed' };
  const [v3, v2] = [new Differences(seed), new Differences(seed)];
  const v3Requests = new V3Requests(new Draw(seed, 'v3'));
  const v2Requests = new V2Requests(new Draw(seed, 'v2'));
  const clusters: TestCluster[] = [];
  const build = smallLimits ? smallBuild(seed) : undefined;
  const ourOptions = build && { ourProgram: build.program, ourArgs: SMALL_ARGS };
  try {
    for (const kind of ['ours', 'go'] as const) {
      clusters.push(await TestCluster.start({ kinds: [kind], args: ARGS, ...ourOptions }));
    }
    const members = clusters.map((cluster) => cluster.members[0] as TestMember);
    const [ours, theirs] = members.map(({ clientPort }) => clientPort) as [number, number];
    for (const [quarter, before] of [undefined, defragment, killAndStart, defragment].entries()) {
      const part = [Math.floor((quarter * count) / 4) + 1, Math.floor(((quarter + 1) * count) / 4)] as const;
      if (before !== undefined) await Promise.all(clusters.map(before));
      await Promise.all([
        compareV3(ours, theirs, v3Requests, part, v3),
        compareV2(ours, theirs, v2Requests, part, v2),
      ]);
    }
  } finally {
    for (const cluster of clusters) await cluster.dispose();
  }
  const checks = [v3.result('v3'), v2.result('v2')];
  if (build !== undefined && !checks.every(({ ok }) => ok))
    console.log(`small limits: ${JSON.stringify(build.limits)}`);
  return { suite, checks };
}

async function killAndStart(cluster: TestCluster): Promise<void> {
  const [member] = cluster.members as [TestMember];
  await member.end('SIGKILL');
  cluster.startMember(member, 'new');
  await cluster.healthy();
}

async function defragment(cluster: TestCluster): Promise<void> {
  await cluster.members[0]?.call('maintenance/defragment', {}, TIMEOUT_MS);
}
