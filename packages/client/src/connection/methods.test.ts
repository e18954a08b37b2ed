import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AlarmAction, AlarmRequest, services, TxnRequest } from '@quorate/proto';
import { isReadOnly } from './methods.ts';

test('a transaction is read-only unless a branch writes, at any depth', () => {
  const get = { requestRange: { key: 'a' } };
  const nested = (op: object): TxnRequest =>
    TxnRequest.from({ success: [get], failure: [{ requestTxn: { failure: [op] } }] });
  assert.equal(isReadOnly(services.KV.Txn, nested(get)), true);
  assert.equal(isReadOnly(services.KV.Txn, nested({ requestDeleteRange: { key: 'a' } })), false);
});

test('listing alarms is read-only, and disarming one is not', () => {
  const { Alarm } = services.Maintenance;
  assert.equal(isReadOnly(Alarm, AlarmRequest.create({ action: AlarmAction.GET })), true);
  assert.equal(isReadOnly(Alarm, AlarmRequest.create({ action: AlarmAction.DEACTIVATE })), false);
});
