// Each test waits out the harness's whole deadline for a member that must not become healthy, so they run together.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { TestCluster, type TestMember } from '../harness/cluster.ts';
import { compactLog, exercise, ourArgs, SMALL_LOG, skip } from './newer-go.ts';

describe('v2 keys keep out a newer Go etcd', { concurrency: true }, () => {
  for (const way of ['log', 'snapshot'] as const) {
    test(`that would join by ${way}`, { skip }, async (t) => {
      const cluster = await TestCluster.start({ kinds: ['ours', 'ours'], args: SMALL_LOG, ourArgs });
      t.after(() => cluster.dispose());
      const [first, second] = cluster.members as [TestMember, TestMember];
      await first.v2('PUT', '/a?value=1');
      if (way === 'snapshot') await compactLog(first);
      await assert.rejects(cluster.add('newer-go'), /to be healthy/);
      for (const member of [first, second]) {
        assert.match(await member.v2('PUT', `/${member.name}?value=2`), /"value":"2"/);
      }
      await cluster.equalV2([first, second]);
      // It has not crashed, and catches up once the keys are gone.
      for (const key of ['a', first.name, second.name]) await first.v2('DELETE', `/${key}`);
      await cluster.healthy();
      assert.equal(cluster.live().length, 3);
      await exercise(cluster, 'let-in');
    });
  }
});
