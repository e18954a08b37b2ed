// The same random requests to a member of ours and to Go etcd: all that both answer must be equal, but for ids, terms and
// times. A seed makes the same requests again.
import { Draw } from '@quorate/simulator';
import { TestCluster, type TestMember } from '../../harness/cluster.ts';
import { hasGoEtcd } from '../../harness/tools.ts';
import type { SuiteResult } from '../report.ts';
import { Differences } from './differences.ts';
import { compareV2 } from './v2-comparison.ts';
import { V2Requests } from './v2-requests.ts';
import { compareV3 } from './v3-comparison.ts';
import { V3Requests } from './v3-requests.ts';

/** What they answer is what counts here, and there is more of it without waiting for the disk. */
const ARGS = ['--unsafe-no-fsync'];

/** Sends `count` requests of each API. In the middle both members are killed and started again. */
export async function randomRequests(seed: number, count: number): Promise<SuiteResult> {
  const suite = `${count} random requests to each API, seed ${seed}`;
  if (!hasGoEtcd) return { suite, checks: [], skipped: 'etcd-server is not installed' };
  const [v3, v2] = [new Differences(seed), new Differences(seed)];
  const v3Requests = new V3Requests(new Draw(seed, 'v3'));
  const v2Requests = new V2Requests(new Draw(seed, 'v2'));
  const clusters: TestCluster[] = [];
  try {
    for (const kind of ['ours', 'go'] as const) {
      clusters.push(await TestCluster.start({ kinds: [kind], args: ARGS }));
    }
    const members = clusters.map((cluster) => cluster.members[0] as TestMember);
    const [ours, theirs] = members.map(({ clientPort }) => clientPort) as [number, number];
    const middle = Math.floor(count / 2);
    for (const part of [
      [1, middle],
      [middle + 1, count],
    ] as const) {
      if (part[0] > 1) await Promise.all(clusters.map(killAndStart));
      await Promise.all([
        compareV3(ours, theirs, v3Requests, part, v3),
        compareV2(ours, theirs, v2Requests, part, v2),
      ]);
    }
  } finally {
    for (const cluster of clusters) await cluster.dispose();
  }
  return { suite, checks: [v3.result('v3'), v2.result('v2')] };
}

async function killAndStart(cluster: TestCluster): Promise<void> {
  const [member] = cluster.members as [TestMember];
  await member.end('SIGKILL');
  cluster.startMember(member, 'new');
  await cluster.healthy();
}
