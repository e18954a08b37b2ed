import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import { type ClientOptions, EtcdClient, NotAppliedError, OutcomeUnknownError } from '../index.ts';
import { FakeMember } from '../testing/fake-member.ts';

async function start(t: TestContext, options?: Partial<ClientOptions>): Promise<[FakeMember, EtcdClient]> {
  const member = await new FakeMember().start();
  const etcd = new EtcdClient({ endpoints: [member.endpoint], ...options });
  t.after(() => {
    etcd.close();
    member.stop();
  });
  return [member, etcd];
}

test('a write whose outcome is unknown says so and is sent once', async (t) => {
  const [member, etcd] = await start(t);
  for (const failure of [errors.timeout, errors.leaderChanged, errors.stopped, errors.noSpace]) {
    for (const write of [
      () => etcd.put('a', '1'),
      () => etcd.delete('a'),
      () => etcd.txn().put('a', '1').commit(),
      () => etcd.stm((tx) => tx.put('a', '1')),
      () => etcd.lease.grant(5),
    ]) {
      member.calls.clear();
      member.lostAnswers.push(failure);
      await assert.rejects(write(), OutcomeUnknownError);
      assert.deepEqual([...member.calls.values()], [1]);
    }
  }
});

test('a read, a rejected write and an unsent write are not applied', async (t) => {
  const [member, etcd] = await start(t);
  member.failures.push(errors.corrupt, errors.noLeader);
  await assert.rejects(etcd.get('a'), NotAppliedError);
  await assert.rejects(etcd.put('a', '1'), {
    name: 'NotAppliedError',
    code: 14,
    outcome: 'not-applied',
    reason: 'noLeader',
  });
  await assert.rejects(etcd.put('a', '1', { signal: AbortSignal.abort() }), NotAppliedError);
  etcd.close();
  await assert.rejects(etcd.put('a', '1'), NotAppliedError);
});

test('a size limit proves a rejection only if the request exceeds it', async (t) => {
  const [member, etcd] = await start(t);
  const tooLarge = new EtcdError(
    GrpcCode.ResourceExhausted,
    'grpc: received message larger than max (2006 vs. 1000)',
  );
  member.failures.push(tooLarge);
  await assert.rejects(etcd.put('a', 'v'.repeat(2000)), NotAppliedError);
  // A gRPC proxy reports a response above its --max-recv-bytes in the same words.
  member.lostAnswers.push(tooLarge);
  await assert.rejects(etcd.kv.put('a', '1', { prevKv: true }), OutcomeUnknownError);
});

test('a large write that returns values is rejected only if the reported size is its own', async (t) => {
  const [member, etcd] = await start(t);
  const tooLarge = (bytes: number): EtcdError =>
    new EtcdError(GrpcCode.ResourceExhausted, `grpc: received message larger than max (${bytes} vs. 1000)`);
  const value = 'v'.repeat(2000);
  member.lostAnswers.push(tooLarge(3043));
  await assert.rejects(etcd.kv.put('a', value, { prevKv: true }), OutcomeUnknownError);
  member.failures.push(tooLarge(3043));
  await assert.rejects(etcd.txn().put('a', value).get('b').commit(), OutcomeUnknownError);
  member.failures.push(tooLarge(2008));
  await assert.rejects(etcd.kv.put('a', value, { prevKv: true }), NotAppliedError);
  // A proxy with a namespace makes the request longer.
  member.failures.push(tooLarge(2020));
  await assert.rejects(etcd.txn().put('a', value).commit(), NotAppliedError);
});

test('each operation of a transaction that returns values can make its response too large', async (t) => {
  const [member, etcd] = await start(t);
  const large = { requestPut: { key: 'a', value: 'v'.repeat(2000) } };
  for (const op of [
    { requestPut: { key: 'b', prevKv: true } },
    { requestDeleteRange: { key: 'b', prevKv: true } },
    { requestTxn: { failure: [{ requestRange: { key: 'b' } }] } },
  ]) {
    member.failures.push(
      new EtcdError(GrpcCode.ResourceExhausted, 'grpc: received message larger than max (3043 vs. 1000)'),
    );
    await assert.rejects(etcd.kv.txn({ success: [large, op] }), OutcomeUnknownError);
  }
});

test('a login that is interrupted by a failover is repeated', async (t) => {
  const [member, etcd] = await start(t, { username: 'root', password: 'pw' });
  member.tokens = new Set();
  member.failures.push(errors.timeoutDueToLeaderFail);
  await etcd.put('a', '1');
  assert.equal(member.calls.get('Put'), 1);
});

test('the default endpoint applies only if no address is given', () => {
  assert.deepEqual(new EtcdClient().endpoints, ['127.0.0.1:2379']);
  for (const options of ['db:2379', ['db:2379'], { hosts: 'db:2379' }, { endpoints: 'db:2379' }]) {
    assert.throws(() => new EtcdClient(options as never), /TypeError: .*endpoints/);
  }
});
