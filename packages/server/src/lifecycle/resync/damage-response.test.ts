import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyBytes, utf8Bytes } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import { AlarmType, ConfChange, ConfChangeType, Entry, EntryType, WalMetadata } from '@quorate/proto';
import { type ClusterMember, encodeMember, MemoryBackend, StoreDamageError } from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import { readRecord, updateRecord } from '../../datadir/record.ts';
import { silentLogger } from '../../logging/logger.ts';
import {
  DAMAGE_ALARM_TRIES,
  MAX_RESYNCS,
  QUARANTINE_INTERVAL_MS,
} from '../../maintenance/corruption/limits.ts';
import { Cluster } from '../../state/membership/cluster.ts';
import { memberOf, peerUrlsOf, testProcess } from '../testing/fixtures.ts';
import { damageOrder } from './damage-order.ts';
import { DamageResponse } from './damage-response.ts';

const DAMAGE = new StoreDamageError('path', 'detail');

function setUp({ members = 3, restarts = 0, resyncs = true, commits = true, isStopping = false } = {}) {
  const clock = new FakeClock();
  const steps: string[] = [];
  const attempts = { count: 0, restarts };
  const response = new DamageResponse({
    clock,
    logger: silentLogger,
    attempts,
    restart: resyncs ? () => steps.push('restart') : undefined,
    hasLostFiles: () => false,
  });
  const member = {
    memberId: 1n,
    membership: { members: () => Array(members) },
    isStopping: () => isStopping,
    alarms: () => (commits && steps.length > 0 ? [{ memberID: 1n, alarm: AlarmType.CORRUPT }] : []),
    propose: () => steps.push('alarm'),
  };
  return { clock, steps, attempts, response, start: () => response.start(member as never) };
}

test('damage raises the alarm first, and restarts only a member that a resync may help', () => {
  const cases: [Parameters<typeof setUp>[0], string[]][] = [
    [{ members: 2, restarts: MAX_RESYNCS - 1 }, ['alarm', 'restart']],
    [{ commits: false }, [...Array(DAMAGE_ALARM_TRIES - 1).fill('alarm'), 'restart']],
    [{ members: 1 }, ['alarm']],
    [{ resyncs: false }, ['alarm']],
    [{ restarts: MAX_RESYNCS }, ['alarm']],
    [{ isStopping: true }, []],
  ];
  for (const [options, expected] of cases) {
    const { clock, steps, response, start } = setUp(options);
    response.found(DAMAGE);
    clock.advance(0);
    start();
    clock.advance(20 * QUARANTINE_INTERVAL_MS);
    assert.deepEqual(steps, expected);
    response.stop();
    response.found(DAMAGE);
    assert.equal(clock.pendingTimers, 0);
  }
});

test('a member that fails on damage restarts once, and any other failure stays one', () => {
  const { steps, attempts, response, start } = setUp();
  assert.equal(response.recoversFrom(DAMAGE), false);
  start();
  assert.deepEqual(
    [new Error(), DAMAGE, DAMAGE].map((error) => response.recoversFrom(error)),
    [false, true, true],
  );
  assert.deepEqual([steps, attempts.restarts], [['restart'], 1]);
});

test('the sources for a damaged store are the other members of the snapshot and the WAL, at all their URLs', (t) => {
  const { clock, disk, paths } = testProcess(t);
  const v2 = new V2Store();
  const cluster = new Cluster({
    localId: 1n,
    clusterId: 9n,
    v2,
    backend: new MemoryBackend({ clock, onError: assert.ifError }),
  });
  for (const id of [1, 2, 3]) cluster.addMember(memberOf(id), false);
  const change = (type: number, member: ClusterMember): Entry =>
    Entry.create({
      type: EntryType.EntryConfChange,
      data: ConfChange.encode(
        ConfChange.create({ type, nodeID: member.id, context: utf8Bytes(encodeMember(member)) }),
      ),
    });
  const metadata = WalMetadata.encode(WalMetadata.create({ nodeID: 1n, clusterID: 9n }));
  const orderOf = (data: Uint8Array | undefined, ...entries: Entry[]) =>
    damageOrder(clock, { snapshot: data && { data }, contents: { metadata, entries } } as never);
  for (const data of [undefined, emptyBytes])
    assert.equal(orderOf(data, change(ConfChangeType.ConfChangeAddNode, memberOf(1))), undefined);
  const order = orderOf(
    v2.save(),
    Entry.create(),
    change(ConfChangeType.ConfChangeRemoveNode, memberOf(3)),
    change(ConfChangeType.ConfChangeUpdateNode, memberOf(2, { peerURLs: peerUrlsOf(4) })),
  )!;
  const others = [{ id: 2n, urls: [4, 2].flatMap(peerUrlsOf), isSource: true }];
  assert.deepEqual(order, { memberId: 1n, clusterId: 9n, others, isDamaged: true });
  for (const written of [
    order,
    { memberId: 1n, clusterId: 9n, others: [{ id: 2n, urls: [], isSource: false }] },
  ]) {
    updateRecord(disk, paths, { resync: written });
    assert.deepEqual(readRecord(disk, paths).resync, written);
  }
});
