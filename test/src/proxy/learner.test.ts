import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type EtcdError, errors } from '@quorate/base';
import { FakeMember } from '../../../packages/client/dist/testing/fake-member.js';
import { clientOf, startGrpcProxy } from './fixtures.ts';

test('the gRPC proxy sends a write that a learner refused to another member', async (t) => {
  const [learner, voter] = [await new FakeMember().start(), await new FakeMember().start()];
  for (const member of [learner, voter]) t.after(() => member.stop());
  learner.failures.push(...Array<EtcdError>(100).fill(errors.notSupportedForLearner));
  const proxy = await startGrpcProxy(t, `${learner.endpoint},${voter.endpoint}`);
  await clientOf(t, proxy.url).put('a', '1');
  assert.equal(voter.calls.get('Put'), 1);
});
