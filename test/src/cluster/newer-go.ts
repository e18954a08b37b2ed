// What the tests with a Go etcd that has no v2 API (3.6 and later) share.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { eventually, type TestCluster, type TestMember } from '../harness/cluster.ts';
import { find, missing, NEWER_GO_ETCD } from '../harness/tools.ts';

export const skip = missing(NEWER_GO_ETCD);
/** Go etcd does not join a cluster whose version is above its own. */
export const ourArgs = ['--cluster-version-limit', versionOf(find(NEWER_GO_ETCD))];

function versionOf(program: string | undefined): string {
  const text = program === undefined ? '' : execFileSync(program, ['--version']).toString();
  return /etcd Version: (\d+\.\d+)/.exec(text)?.[1] ?? '';
}

/** Checks that writes through each member are readable at all members, and that all list the same members with the same URLs. */
export async function exercise(cluster: TestCluster, round: string): Promise<void> {
  const live = cluster.live();
  for (const member of live) await member.put(`${round}/${member.name}`, member.name);
  for (const member of live) {
    for (const other of live) assert.equal(await member.get(`${round}/${other.name}`), other.name);
  }
  await cluster.equalHashes();
  await eventually('equal lists of members', 10_000, async () => {
    const lists = await Promise.all(
      live.map(async (member) => JSON.stringify((await member.call('cluster/member/list', {}))['members'])),
    );
    if (new Set(lists).size !== 1) throw new Error(lists.join('\n'));
    for (const { clientURL } of live) assert.ok(lists[0]?.includes(clientURL), `${clientURL} is missing`);
    return true;
  });
}

export const SMALL_LOG = ['--snapshot-count', '50', '--snapshot-catchup-entries', '10'];

/** Makes the leader compact its log, so that a new member needs a snapshot. */
export async function compactLog(member: TestMember): Promise<void> {
  for (let batch = 0; batch < 4; batch++) {
    await Promise.all(Array.from({ length: 100 }, (_, at) => member.put(`log/${at}`, String(batch), 15_000)));
  }
}
