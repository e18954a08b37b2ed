// A false report of damage would stop a healthy member, so the scan must accept whatever a crash leaves.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { scanStoreFile } from '@quorate/storage';
import { sleep, TestCluster, type TestMember } from '../harness/cluster.ts';
import { roundsOr } from '../harness/settings.ts';
import { command, LAST_RELEASE, needs, released } from '../harness/tools.ts';

/** Writes, compacts without waiting for the end, and defragments, until the member is gone. */
async function work(member: TestMember, onCompaction: () => void): Promise<void> {
  for (let step = 1; ; step++) {
    const success = Array.from({ length: 100 }, (_, at) => ({
      request_put: {
        key: btoa(`${(step * 70 + at) % 900}`),
        value: btoa('x'.repeat([20, 1200, 5000][at % 3] as number)),
      },
    }));
    await member.call('kv/txn', { success });
    await member.call('lease/grant', { TTL: 600 });
    if (step % 7 === 0) await member.call('maintenance/defragment', {}, 60_000);
    if (step % 5 > 0) continue;
    await member.call('kv/compaction', { revision: (await member.status()).revision });
    onCompaction();
  }
}

const programs = [
  ['this build', command('etcd')],
  [LAST_RELEASE, released('bin/etcd')],
] as [string, string][];

for (const [name, program] of programs) {
  test(
    `the store of ${name} is undamaged after a kill during compactions and defragmentations`,
    needs(program),
    async (t) => {
      const cluster = new TestCluster(['--backend-batch-interval=5ms']);
      t.after(() => cluster.dispose());
      const member = await cluster.make('ours');
      member.program = [process.execPath, program];
      for (let round = 0; round < roundsOr(3); round++) {
        cluster.startMember(member, 'new');
        await member.healthy();
        let working: Promise<void> | undefined;
        await new Promise<void>((resolve, reject) => {
          working = work(member, resolve).catch(reject);
        });
        await sleep(5 * round ** 2);
        await member.end('SIGKILL');
        await working;
        const { freeListDamage } = await scanStoreFile(
          join(member.dataDir, 'member/snap/db.lmdb/data.mdb'),
          () => {},
        );
        assert.equal(freeListDamage, undefined);
      }
    },
  );
}
