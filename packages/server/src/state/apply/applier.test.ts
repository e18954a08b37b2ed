import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { test } from 'node:test';
import { AssertionError, type EtcdError, errors } from '@quorate/base';
import { AlarmAction, AlarmType, DeleteRangeRequest, PutRequest, TxnRequest } from '@quorate/proto';
import { createMemoryMember } from '../../api/v3/testing/memory-member.ts';
import type { AlarmResult } from '../../contracts/member-api.ts';
import { setUp as setUpLessor } from '../lease/testing/fixtures.ts';
import { Alarms } from './alarms.ts';
import { Applier, type ApplierOptions, alarmName } from './applier.ts';
import type { LogOp } from './internal-op.ts';
import { DEFAULT_QUOTA_BYTES, QUOTA_CLEAR_SHARE } from './limits.ts';
import { Quota } from './quota.ts';

const { NOSPACE, CORRUPT, NONE } = AlarmType;
const put = PutRequest.from({ key: 'k' });
const GROWING = {
  put,
  txn: TxnRequest.from({ success: [{ requestPut: put }] }),
  leaseGrant: { ID: 1n, TTL: 10 },
};
const SHRINKING = {
  deleteRange: DeleteRangeRequest.from({ key: 'k' }),
  txn: TxnRequest.create(),
  leaseRevoke: { ID: 1n },
};

async function setUp(t: TestContext) {
  const { api, stop } = await createMemoryMember();
  t.after(stop);
  const backend = api.backend as ConstructorParameters<typeof Alarms>[0];
  const reports: string[] = [];
  const quota = { charges: 0, fits: () => false, charge: () => quota.charges++ };
  const onAlarm: ApplierOptions['onAlarm'] = ({ memberID, alarm }, raised) =>
    reports.push(`${raised ? '+' : '-'}${memberID} ${alarmName(alarm)}`);
  const applier = new Applier({
    kv: api.kv,
    lessor: setUpLessor().lessor,
    alarms: new Alarms(backend),
    quota,
    onAlarm,
    goRelease: { apply() {} },
    auth: { check() {} },
  } as unknown as ApplierOptions);
  const apply = (kind: string, request: object) =>
    applier.apply({ kind, request } as LogOp, 1, true) as { result: AlarmResult; exceededQuota: boolean };
  const alarm = (action: keyof typeof AlarmAction, alarm: number, memberID = 1n): string[] =>
    apply('alarm', { action: AlarmAction[action], alarm, memberID }).result.alarms.map(
      (one) => `${one.memberID} ${alarmName(one.alarm)}`,
    );
  return { kv: api.kv as ApplierOptions['kv'], backend, reports, quota, apply, alarm };
}

test('an alarm is reported when it comes and when it goes, listed in order, and persisted', async (t) => {
  const { backend, reports, alarm } = await setUp(t);
  for (const [type, id] of [
    [CORRUPT, 1n],
    [NOSPACE, 2n],
    [NOSPACE, 1n],
    [NOSPACE, 1n],
    [NONE, 0n],
  ] as const)
    assert.equal(alarm('ACTIVATE', type, id).length, 1);
  assert.deepEqual(alarm('GET', NONE), ['0 NONE', '1 NOSPACE', '1 CORRUPT', '2 NOSPACE']);
  assert.deepEqual(alarm('GET', CORRUPT), ['1 CORRUPT']);
  assert.deepEqual([alarm('DEACTIVATE', CORRUPT), alarm('DEACTIVATE', CORRUPT)], [['1 CORRUPT'], []]);
  assert.deepEqual(reports, ['+1 CORRUPT', '+2 NOSPACE', '+1 NOSPACE', '+0 NONE', '-1 CORRUPT']);
  const restored = new Alarms(backend);
  restored.restore();
  assert.deepEqual([restored.list(NONE).length, restored.noSpace, restored.corrupt], [3, true, false]);
});

test('the quota and NOSPACE concern the writes that add data, and CORRUPT refuses all', async (t) => {
  const { quota, apply, alarm } = await setUp(t);
  const refuses = (requests: object, error: EtcdError): void => {
    for (const [kind, request] of Object.entries(requests)) assert.throws(() => apply(kind, request), error);
  };
  for (const [kind, request] of Object.entries(GROWING))
    assert.equal(apply(kind, request).exceededQuota, true);
  assert.equal(quota.charges, 3);
  quota.fits = () => true;
  alarm('ACTIVATE', NOSPACE);
  refuses(GROWING, errors.noSpace);
  for (const [kind, request] of Object.entries(SHRINKING))
    assert.equal(apply(kind, request).exceededQuota, false);
  alarm('ACTIVATE', CORRUPT);
  refuses({ ...GROWING, ...SHRINKING, compaction: { revision: 1 } }, errors.corrupt);
});

test('a store that miscounts revisions or delays a compaction fails an assertion', async (t) => {
  const { kv, apply } = await setUp(t);
  const beginWrite = kv.beginWrite.bind(kv);
  kv.beginWrite = () => {
    const stray = beginWrite();
    stray.put(put.key, put.value, 0n, false);
    stray.end();
    return beginWrite();
  };
  kv.compact = async () => {};
  const requests = { put, txn: GROWING.txn, deleteRange: SHRINKING.deleteRange, compaction: { revision: 1 } };
  for (const [kind, request] of Object.entries(requests))
    assert.throws(() => apply(kind, request), AssertionError, kind);
});

test('the quota trusts a low estimate, and measures before it refuses', () => {
  const quotaOf = (estimated: number, measured: number, limit = 1000) =>
    new Quota(limit, { estimateBytes: () => estimated, measureBytes: () => measured, noteWritten() {} });
  assert.deepEqual(
    [quotaOf(989, 2000), quotaOf(2000, 989), quotaOf(990, 990)].map((quota) => quota.fits(10)),
    [true, true, false],
  );
  assert.equal(quotaOf(2000, 2000).fits(0), true);
  assert.deepEqual(
    [1, 0].map((less) => quotaOf(0, 1000 * QUOTA_CLEAR_SHARE - less).hasRecovered()),
    [true, false],
  );
  assert.deepEqual(
    [0, -1].map((limit) => quotaOf(0, 0, limit).limitBytes),
    [DEFAULT_QUOTA_BYTES, Number.POSITIVE_INFINITY],
  );
});
