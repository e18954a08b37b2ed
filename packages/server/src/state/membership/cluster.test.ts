import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { MemoryBackend } from '@quorate/storage';
import { permanent, V2Store } from '@quorate/v2store';
import { Cluster } from './cluster.ts';
import { newMember } from './cluster-member.ts';

test('a downgrade to below 3.5 is none, in the log and in a store that came from elsewhere', () => {
  const backend = new MemoryBackend({ clock: systemClock, onError: assert.fail });
  const cluster = new Cluster({ localId: 1n, clusterId: 2n, v2: new V2Store(), backend });
  const none = { enabled: false, targetVersion: '' };
  const possible = { enabled: true, targetVersion: '3.5.0' };
  const tooFar = { enabled: true, targetVersion: '3.4.0' };
  cluster.setDowngradeInfo(possible, true);
  cluster.recover();
  assert.deepEqual(cluster.downgradeInfo(), possible);
  cluster.setDowngradeInfo(tooFar, true);
  assert.deepEqual(cluster.downgradeInfo(), none);
  const stored = Buffer.from('{"target-version":"3.4.0","enabled":true}');
  backend.put('cluster', Buffer.from('downgrade'), stored);
  cluster.recover();
  assert.deepEqual(cluster.downgradeInfo(), none);
});

test('members go on from one v2 index whatever snapshot they began with, as long as there are no keys', () => {
  const clusterOf = (v2: V2Store): Cluster => {
    const backend = new MemoryBackend({ clock: systemClock, onError: assert.fail });
    return new Cluster({ localId: 1n, clusterId: 2n, v2, backend });
  };
  const members = [1, 2].map((id) => ({
    ...newMember(`m${id}`, [`http://m${id}`], '', {}),
    clientURLs: [`http://c${id}`],
  }));
  // As the log made it: whoever published again has written more.
  const grown = new V2Store();
  const fromLog = clusterOf(grown);
  // As an etcd without API 2 writes its snapshots.
  const made = new V2Store();
  const maker = clusterOf(made);
  for (const member of members) {
    fromLog.addMember(member, true);
    fromLog.updateAttributes(member.id, member, true);
    fromLog.updateAttributes(member.id, member, true);
    maker.addMember(member, true);
    maker.updateAttributes(member.id, member, true);
  }
  for (const cluster of [fromLog, maker]) cluster.setVersion('3.7.0', true);
  const restored = new V2Store();
  restored.recover(made.save());
  const fromSnapshot = clusterOf(restored);
  for (const cluster of [fromLog, fromSnapshot]) cluster.recover();
  const young = clusterOf(new V2Store());
  for (const member of members) young.addMember(newMember(member.name, member.peerURLs, '', {}), true);
  young.setVersion('3.7.0', true);
  young.recover();
  assert.equal(young.hasForeignV2Index, false, 'nobody has published yet');
  assert.equal(fromLog.hasForeignV2Index, false);
  assert.equal(fromSnapshot.hasForeignV2Index, true);

  assert.notEqual(restored.index, grown.index);
  for (const cluster of [fromLog, fromSnapshot]) cluster.renewV2Index(20);
  assert.equal(restored.index, grown.index);
  grown.set('/1/a', false, 'x', permanent, 0);
  fromLog.renewV2Index(30);
  assert.equal(grown.index, restored.index + 1);
});
