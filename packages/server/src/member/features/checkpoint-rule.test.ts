import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { MemoryBackend } from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { PeerSoftware } from '../../contracts/transport.ts';
import { Cluster } from '../../state/membership/cluster.ts';
import { newMember } from '../../state/membership/cluster-member.ts';
import { checkpointRule } from './checkpoint-rule.ts';
import { FeatureGate } from './feature-gate.ts';

test('leases are checkpointed only if no Go etcd can become leader', () => {
  const backend = new MemoryBackend({ clock: systemClock, onError: assert.fail });
  const [self, other] = ['a', 'b'].map((name) => newMember(name, [`http://${name}`], '', {}));
  assert.ok(self !== undefined && other !== undefined);
  const cluster = new Cluster({ localId: self.id, clusterId: 9n, v2: new V2Store(), backend });
  cluster.addMember(self, true);
  const ruleWith = (software: PeerSoftware | undefined) =>
    checkpointRule(new FeatureGate(cluster, { softwareOf: () => software }));
  assert.equal(ruleWith(undefined), 'left', 'the version is not known yet');
  cluster.setVersion('3.7.0', true);
  assert.equal(ruleWith(undefined), 'made');
  cluster.addMember(other, true);
  assert.equal(ruleWith(undefined), 'left');
  assert.equal(ruleWith({ version: '3.7.0', isOurs: true }), 'made');
  assert.equal(ruleWith({ version: '3.7.0', isOurs: false }), 'taken back');
  cluster.setVersion('3.6.0', true);
  assert.equal(ruleWith({ version: '3.7.0', isOurs: true }), 'taken back');
});
