// The steps of a repair that remove something: other members, and the member's own files.

import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { type Disk, DiskError, emptyBytes } from '@quorate/base';
import { combinations, subsets, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { AlarmMember, AlarmType, ClusterMemberAttrSetRequest, Entry, V2Request } from '@quorate/proto';
import type { MemberRecord } from '@quorate/server/internal';
import { dataPaths, readHistory, readRecord, storedMembers, updateRecord } from '@quorate/server/internal';
import { readMemberLog, storeFilePath } from '@quorate/storage';
import {
  filesOf,
  HISTORY,
  logOf,
  memberOf,
  put,
  putV2,
  stateAfter,
  writeMember,
} from '../testing/member-files.ts';
import { install } from './install.ts';
import { type MemberRemains, readRemains } from './member-remains.ts';
import { leaveAlone, withoutUnknownMembers } from './membership.ts';
import type { Rebuilt } from './rebuild.ts';
import { UnusableBase } from './scratch-store.ts';

const LOG = logOf(put('a'), put('b'));
const ALARM_ENTRY = { ...LOG[1]!, index: 4 };

/** Fails one of its renames and removals, and leaves out the syncs. */
function failingDisk(failsAt: number): Disk {
  const failing = (name: 'rename' | 'remove') => (path: string, to: string) => {
    if (failsAt-- === 0) throw new DiskError('EIO', name, path);
    nodeDisk[name](path, to);
  };
  return Object.assign(Object.create(nodeDisk), {
    rename: failing('rename'),
    remove: failing('remove'),
    syncDirectory() {},
    open: (...args: Parameters<Disk['open']>) => Object.assign(nodeDisk.open(...args), { dataSync() {} }),
  });
}

test('an installation keeps the old files wherever it fails, and only an exact, sole member keeps its history', async (t) => {
  const template = await writeMember(t, { log: LOG, snapshotAt: 2 });
  const remains = readRemains(template);
  remains.store.close();
  const before = filesOf(template.dataDir);
  const { v2 } = await stateAfter(LOG);
  for (const { isExact, isAlone, log } of combinations({
    isExact: [true, false],
    isAlone: [true, false],
    log: [undefined, 'damaged'],
  })) {
    // These two cases together take every step.
    const isInterrupted = isExact === isAlone && log === undefined;
    for (let failsAt = isInterrupted ? 0 : -1, hasFailed = true; hasFailed; failsAt++) {
      const paths = dataPaths(testDirectory(t), undefined);
      const record = (): MemberRecord => readRecord(nodeDisk, paths);
      cpSync(template.dataDir, paths.dataDir, { recursive: true });
      updateRecord(nodeDisk, paths, {
        resync: { memberId: 1n, clusterId: 9n, others: [] },
        refusal: { reason: 'superseded', message: '' },
      });
      const members = (isAlone ? [1] : [1, 2]).map((id) => memberOf(id));
      const rebuilt = {
        members,
        doubts: isExact ? [] : ['doubt'],
        position: { index: 4, term: 2 },
        appended: [ALARM_ENTRY],
        v2,
        contents: 'contents',
      } as unknown as Rebuilt;
      const run = (disk: Disk): string => {
        writeFileSync(storeFilePath(paths.dataDir), 'new store');
        return install({
          disk,
          paths,
          damage: { store: 'damaged', log },
          remains,
          rebuilt,
          storeDirectory: paths.dataDir,
        });
      };
      let copy: string;
      let isResumed = false;
      try {
        copy = run(failingDisk(failsAt));
        hasFailed = false;
      } catch (error) {
        assert.match(String(error), /EIO/);
        isResumed = record().recovering !== undefined;
        if (!isResumed) assert.deepEqual(filesOf(paths.dataDir), before);
        copy = run(failingDisk(-1));
      }
      assert.deepEqual(filesOf(copy), before);
      assert.equal(readFileSync(storeFilePath(paths.backendDir), 'utf8'), 'new store');
      assert.deepEqual(readdirSync(paths.backendDir), ['data.mdb']);
      assert.deepEqual(
        readHistory(nodeDisk, paths.memberDir)?.history.ancestors,
        isExact && isAlone ? [] : [HISTORY.id],
      );
      const { snapshot, contents } = readMemberLog(nodeDisk, paths.walDir, paths.snapDir);
      const keepsWal = isExact && isAlone && log === undefined && !isResumed;
      assert.deepEqual(
        [snapshot?.metadata.index, contents.entries.length, contents.hardState],
        [keepsWal ? 2 : 4, keepsWal ? 2 : 0, { term: 3, vote: 1n, commit: 4 }],
      );
      assert.equal(readdirSync(paths.snapDir).filter((name) => name.endsWith('.snap')).length, 1);
      assert.deepEqual([record().recovering, record().resync, record().refusal].map(Boolean), [
        false,
        false,
        isAlone,
      ]);
      const { last, lastWrite, peers } = record().recoveredFrom ?? {};
      assert.deepEqual(
        [last?.index, lastWrite?.index, peers?.length],
        isAlone ? Array(3).fill(undefined) : [isExact ? 3 : 0, 3, 2],
      );
    }
  }
});

test('whoever any file lists is removed for good, and the repaired member is left as the only voter', async () => {
  const places = subsets(['replay', 'store', 'log']);
  for (const { own, other } of combinations({ own: places, other: places })) {
    const { cluster, backend } = await stateAfter([]);
    const listedIn = (place: (typeof own)[number]) =>
      [own, other].flatMap((where, at) => (where.includes(place) ? memberOf(at + 1, place !== 'log') : []));
    for (const member of listedIn('replay')) cluster.addMember(member, true);
    cluster.setVersion('3.6.0', false);
    for (const memberID of [1n, 2n])
      backend.put('alarm', AlarmMember.encode({ memberID, alarm: AlarmType.NOSPACE }), emptyBytes);
    const leave = (memberId: bigint) =>
      leaveAlone(
        { memberId, members: listedIn('log') } as unknown as MemberRemains,
        listedIn('store'),
        cluster,
        backend,
      );
    if (own.length === 0) {
      assert.throws(() => leave(1n), UnusableBase);
      continue;
    }
    const wasAlone = other.length === 0;
    assert.equal(
      leave(1n).find(({ id }) => id === 2n)?.isLearner,
      wasAlone ? undefined : !other.includes('log'),
    );
    assert.deepEqual(
      [storedMembers(backend), cluster.isRemoved(2n), cluster.storedVersion()],
      [[memberOf(1)], !wasAlone, '3.6.0'],
    );
    assert.deepEqual(
      backend.range('alarm', emptyBytes, undefined, 0).map(({ key }) => AlarmMember.decode(key).memberID),
      wasAlone ? [1n, 2n] : [1n],
    );
    assert.equal(leave(1n).length, 1);
    if (!wasAlone) assert.throws(() => leave(2n), /was removed/);
  }
});

test('a replay drops only the entries in which an unknown member publishes itself', async () => {
  const publications = [1n, 2n].flatMap((memberID) => [
    { clusterMemberAttrSet: ClusterMemberAttrSetRequest.create({ memberID }) },
    V2Request.create({ ID: 1n, method: 'PUT', path: `/0/members/${memberID}/attributes` }),
  ]);
  const entries = withoutUnknownMembers(
    [...logOf(put('a'), putV2('a'), ...publications), Entry.create()],
    (await stateAfter(LOG)).cluster,
  );
  assert.deepEqual(
    [...entries].flatMap(({ index, data }) => (data.length > 0 ? index : [])),
    [1, 2, 3, 4, 5],
  );
});
