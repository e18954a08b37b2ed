// Releases up to 0.7 delete obsolete revisions key by key, and later ones in revision order.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { command, needs, released } from '../harness/tools.ts';

const EARLIER = released('0.7', 'bin/etcd');
const KEYS = 40;

async function removedRevisions({ clientURL }: TestMember): Promise<number> {
  const page = await (await fetch(`${clientURL}/metrics`)).text();
  return Number(/^etcd_debugging_mvcc_db_compaction_keys_total (\d+)/m.exec(page)?.[1]);
}

test(
  '0.7 and this release each continue a compaction in which the other was killed',
  needs(EARLIER),
  async (t) => {
    const cluster = new TestCluster([]);
    t.after(() => cluster.dispose());
    const member = await cluster.make('ours');
    const restart = async (etcd: string, batchLimit: number): Promise<void> => {
      await member.end('SIGKILL');
      member.program = [process.execPath, etcd];
      cluster.startMember(member, 'new', [member], [`--compaction-batch-limit=${batchLimit}`]);
      await member.healthy();
    };
    const contents = async (): Promise<unknown> => [
      (await member.call('kv/range', { key: 'AA==', range_end: 'AA==' }))['kvs'],
      await member.hashKv(0),
    ];
    const random = seededRandom(1);
    await restart(EARLIER, 1);
    for (const [interrupted, finishing] of [
      [EARLIER, command('etcd')],
      [command('etcd'), EARLIER],
    ] as const) {
      if (interrupted !== EARLIER) await restart(interrupted, 1);
      for (let round = 0; round < 100; round++) {
        const success = Array.from({ length: KEYS }, (_, n) =>
          random.nextBelow(3) === 0
            ? { request_delete_range: { key: btoa(`${n}`) } }
            : { request_put: { key: btoa(`${n}`), value: btoa(`${round}`) } },
        );
        await member.call('kv/txn', { success });
      }
      const revision = (await member.status()).revision - 2;
      await member.call('kv/compaction', { revision });
      const expected = await contents();
      await eventually(
        'some deletions',
        30_000,
        async () => (await removedRevisions(member)) > 2 * KEYS || undefined,
      );
      // The hash also commits them.
      assert.deepEqual(await contents(), expected);

      await restart(finishing, 1000);
      await member.child.prints('finished scheduled compaction');
      assert.ok((await removedRevisions(member)) > 0, 'the compaction was incomplete');
      assert.deepEqual(await contents(), expected);
      await assert.rejects(member.call('kv/range', { key: 'AA==', revision: revision - 1 }), /compacted/);
    }
  },
);
