// Two Quorate members found a cluster before they know what the third runs.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, programOf, TestCluster } from '../harness/cluster.ts';
import { missing } from '../harness/tools.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

for (const kind of ['go', 'newer-go'] as const) {
  const skip = missing(...programOf(kind));
  test(`a founder that starts last (${kind}) applies the whole log, large deletes included`, {
    skip,
  }, async (t) => {
    const cluster = new TestCluster([]);
    t.after(() => cluster.dispose());
    const [first, , late] = [
      await cluster.make('ours'),
      await cluster.make('ours'),
      await cluster.make(kind),
    ];
    await cluster.foundWithout(late);
    const write = (path: string, body: unknown) => eventually(path, 30_000, () => first.call(path, body));
    const { ID: lease } = await write('lease/grant', { TTL: 600 });
    for (let batch = 0; batch < 8; batch++) {
      const keys = Array.from({ length: 100 }, (_, at) => base64(`${at}/${batch}`));
      await write('kv/txn', { success: keys.map((key) => ({ request_put: { key, lease } })) });
    }
    const { prev_kvs: deleted } = await write('kv/deleterange', {
      key: base64('1'),
      range_end: base64('4'),
      prev_kv: true,
    });
    assert.equal((deleted as unknown[]).length, 33 * 8);
    await write('lease/revoke', { ID: lease });

    cluster.startMember(late, 'new');
    await cluster.healthy();
    await cluster.equalHashes();
    const members = JSON.stringify(await late.call('cluster/member/list', {}));
    for (const { clientURL } of cluster.members) assert.ok(members.includes(clientURL), members);
    // 3.7.4 logs this for the entries on which 3.7.1 panics.
    assert.doesNotMatch(late.log, /dropping legacy v2/);
  });
}
