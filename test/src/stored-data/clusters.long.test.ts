// What the members of a cluster stored in each release keeps its meaning.
import assert from 'node:assert/strict';
import { cpSync, existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { nodeDisk } from '@quorate/host';
import { migrateRecord } from '../../../packages/server/dist/datadir/record.js';
import { GoDisputes } from '../../../packages/server/dist/maintenance/corruption/go-disputes.js';
import { GO_ETCD, needs } from '../harness/tools.ts';
import { MixedCluster } from '../mixed/mixed-cluster.ts';
import { isSince, recordedSince } from './fixtures.ts';
import { Unpacked } from './unpacked.ts';

for (const release of recordedSince('0.5')) {
  describe(`the data of ${release}`, { concurrency: 3 }, () => {
    test("a forced start and the directory's identity still protect the cluster", async (t) => {
      const files = new Unpacked(t, release);
      const [forced, added] = [await files.socketMember('forced'), await files.socketMember('added')];
      added.startWith([forced, added], 'existing', '--self-heal');
      cpSync(forced.dataDir, files.path('copy'), { recursive: true });
      const copy = await files.socketMember('copy');
      const cluster = `--initial-cluster=${forced.name}=${copy.peerURL},${added.name}=${added.peerURL}`;
      copy.startWith([copy], 'new', `--name=${forced.name}`, cluster, '--self-heal');
      await copy.child.prints('this data directory may be a copy');
      await copy.end('SIGKILL');

      forced.startWith([forced], 'new', '--self-heal', '--force-new-cluster');
      await forced.child.prints('has already acted on this member, and is ignored');
      await forced.healthy();
      assert.equal((await forced.members()).length, 2);
      await files.assertServes(forced, 'forced');
    });

    test("the Go members' release is kept until the last of them is removed", async (t) => {
      const files = new Unpacked(t, release);
      const member = await files.socketMember('beside-go');
      member.startWith([member], 'new');
      await member.healthy();
      await files.assertServes(member, 'beside-go');
      assert.doesNotMatch(member.log, /"release":"none"/);
      const go = (await member.members()).find(({ isLearner }) => isLearner);
      await member.call('cluster/member/remove', { ID: go?.ID });
      await member.child.prints('"release":"none"');
    });

    test('the disputes with Go etcd name the same members', (t) => {
      const files = new Unpacked(t, release);
      const memberDir = files.path('disputes');
      // Releases up to 0.10 have the one file.
      if (!existsSync(memberDir)) cpSync(files.path('go-disputes'), join(memberDir, 'go-disputes'));
      migrateRecord(nodeDisk, { memberDir });
      const disputes = new GoDisputes(nodeDisk, { memberDir }, { warn: assert.fail });
      const ids = [...files.expected<string[]>('go-disputes').map(BigInt), 1n];
      assert.deepEqual(
        ids.map((id) => disputes.has(id)),
        [true, true, false],
      );
    });

    if (!isSince(release, '0.10')) return;

    test("the witness's record keeps the member that is behind from serving without its holder", async (t) => {
      const files = new Unpacked(t, release);
      const pair = [await files.socketMember('holder'), await files.socketMember('behind')] as const;
      const [holder, behind] = pair;
      const flag = `--witness-url=${pathToFileURL(files.path('witness'))}`;
      behind.startWith(pair, 'new', flag);
      const { id, since } = files.expected<Record<'id' | 'since', string>>('witness');
      await behind.child.prints(`member ${id} has held the witness's record since ${since}`);
      assert.equal(await behind.isHealthy(), false);

      holder.startWith(pair, 'new', flag);
      for (const member of pair) {
        await member.healthy();
        await files.assertServes(member, 'holder');
      }
    });
  });
}

test('an entry that 0.4 logged does not harm a Go member that joins', needs(GO_ETCD), async (t) => {
  const cluster = new MixedCluster(GO_ETCD);
  t.after(() => cluster.dispose());
  const ours = await cluster.make('ours');
  renameSync(new Unpacked(t, '0.4').path('empty-range-end'), ours.dataDir);
  cluster.startMember(ours, 'new');
  await cluster.healthy();
  await ours.call('cluster/member/update', { ID: (await ours.status()).id, peerURLs: [ours.peerURL] });
  const go = await cluster.add('go');
  assert.deepEqual([await go.get('a'), await go.get('b')], [undefined, 'b']);
  await cluster.equalHashes();
});
