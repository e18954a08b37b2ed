// Scheduled backups are rotated within one history.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '@quorate/base/testing';
import { scratch } from '../archive/tools.ts';
import { TestCluster } from '../harness/cluster.ts';
import { needs, released } from '../harness/tools.ts';

const RELEASED = released('bin', 'etcd');

test(
  "an upgraded member rotates 0.10's backups, and its empty successor keeps them",
  needs(RELEASED),
  async (t) => {
    const cluster = new TestCluster([]);
    t.after(() => cluster.dispose());
    const directory = scratch(t);
    const member = await cluster.make('ours');
    const list = (): string[] => readdirSync(directory).filter((name) => name.endsWith('.db'));
    /** Runs the member until it has rotated backups of its own, and returns the earlier ones that are left. */
    const leftAfterRun = async (): Promise<string[]> => {
      const earlier = list();
      const seen = new Set(earlier);
      cluster.startMember(
        member,
        'new',
        [member],
        [`--backup-dir=${directory}`, '--backup-interval=1s', '--backup-keep=2'],
      );
      await until(() => {
        for (const name of list()) seen.add(name);
        return seen.size >= earlier.length + 4;
      }, 60_000);
      await member.end('SIGTERM');
      return earlier.filter((name) => list().includes(name));
    };
    member.program = [process.execPath, RELEASED];
    await leftAfterRun();
    member.program = undefined;
    assert.deepEqual(await leftAfterRun(), []);
    const ofLostData = list();
    cluster.wipe(member);
    assert.deepEqual(await leftAfterRun(), ofLostData);
    assert.ok(list().length <= ofLostData.length + 3, 'the successor rotates its own');
  },
);
