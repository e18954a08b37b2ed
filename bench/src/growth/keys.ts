// The v3 dimensions of keys, their lengths and txns.
import {
  Compare,
  CompareResult,
  RequestOp,
  SortOrder,
  SortTarget,
  services,
  TxnRequest,
} from '@quorate/proto';
import { ALL, awaitEvents, deleteOp, ifEmpty, keyOf, putKeys, putOp, rangeOp, watchOf } from './data.ts';
import { type Action, type Case, call, type Dimension, inOrder, listOf, scenario } from './dimension.ts';
import { v3MemberCases } from './members.ts';

const { KV, Watch, Maintenance, Activity, Health } = services;

const LONG_KEYS = 200;
const LONG_VALUES = 40;
const exists = (range: Partial<Compare>): Compare =>
  Compare.create({ ...range, result: CompareResult.GREATER, version: 0 });
const putOther = putOp({ key: Buffer.from('other') });

/** The requests that read every key. */
const scans: Case[] = [
  call(KV.Range, ALL),
  call(
    KV.Range,
    { ...ALL, sortTarget: SortTarget.VALUE, sortOrder: SortOrder.DESCEND, keysOnly: true },
    { variant: 'sorted' },
  ),
  call(KV.RangeStream, ALL),
  call(KV.Txn, { success: [rangeOp(ALL)] }, { variant: 'read' }),
  call(KV.Txn, { success: [putOther, rangeOp(ALL)] }, { variant: 'put and read' }),
  call(KV.Txn, { compare: [exists(ALL)], success: [putOther] }, { variant: 'compare' }),
  call(Maintenance.Hash),
  call(Maintenance.HashKV),
  call(Maintenance.Snapshot),
  call(Maintenance.Defragment),
  call(Activity.Space),
];

const deleteAll = (fill: Action): Case =>
  call(KV.DeleteRange, { ...ALL, prevKv: true }, { before: ifEmpty(fill) });

function lengthDimension(name: string, size: number, fill: Action, ...more: Case[]): Dimension {
  const history = inOrder(
    (client) => client.open(Watch.Watch, [watchOf({ ...ALL, startRevision: 1 })]),
    awaitEvents,
  );
  return {
    name,
    size,
    setUp: fill,
    cases: [...scans, scenario(Watch.Watch, history, { variant: 'history' }), ...more, deleteAll(fill)],
  };
}

function txnOf(variant: string, opOf: (key: Buffer) => RequestOp): Case {
  return call(KV.Txn, (size) => ({ success: listOf(size, (n) => opOf(keyOf(n))) }), {
    variant,
    before: putKeys,
  });
}

export const keyDimensions: readonly Dimension[] = [
  {
    name: 'keys',
    size: 10_000,
    setUp: putKeys,
    cases: [
      ...scans,
      call(KV.Range, { ...ALL, countOnly: true, revision: 2 }, { variant: 'past count' }),
      call(KV.Put, { key: keyOf(0) }),
      call(Maintenance.Status),
      call(Maintenance.Alarm),
      call(Health.Check),
      scenario(Health.Watch, (client) => client.open(Health.Watch, [{}])),
      ...v3MemberCases,
      deleteAll(putKeys),
    ],
  },
  lengthDimension(
    'key length',
    3000,
    (client, size) => putKeys(client, LONG_KEYS, (n) => ({ key: keyOf(n, size) })),
    call(KV.Put, (size) => ({ key: keyOf(0, size) })),
    scenario(
      Watch.Watch,
      (client, size) =>
        client.open(
          Watch.Watch,
          listOf(5 * LONG_KEYS, (n) => watchOf({ key: keyOf(n, size) })),
        ),
      { variant: 'create' },
    ),
  ),
  lengthDimension(
    'value length',
    100_000,
    (client, size) => putKeys(client, LONG_VALUES, () => ({ value: Buffer.alloc(size) })),
    call(KV.Put, (size) => ({ key: keyOf(0), value: Buffer.alloc(size), prevKv: true })),
  ),
  {
    name: 'txn operations',
    size: 1000,
    cases: [
      txnOf('puts', (key) => putOp({ key, prevKv: true })),
      txnOf('gets', (key) => rangeOp({ key })),
      txnOf('deletes', (key) => deleteOp({ key, rangeEnd: Buffer.from(`${key}0`), prevKv: true })),
      txnOf('nested', (key) =>
        RequestOp.create({
          requestTxn: TxnRequest.create({ compare: [exists({ key })], success: [putOp({ key })] }),
        }),
      ),
    ],
  },
];
