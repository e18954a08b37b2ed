// Whole repairs of tiny members, one kind of loss at a time. Each says exactly what is in doubt, and is otherwise exact.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Disk, emptyBytes } from '@quorate/base';
import { combinations, freePort, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { AlarmMember, ConfChangeType } from '@quorate/proto';
import type { DataPaths } from '@quorate/server/internal';
import { type BucketName, encodeMember, mainOf, readMemberLog, StoreView } from '@quorate/storage';
import { Workspace } from '../archive/workspace.ts';
import { archiveOf } from '../testing/fake-archive.ts';
import {
  change,
  filesOf,
  logOf,
  memberOf,
  observerOf,
  put,
  remainsOf,
  stateAfter,
  writeBackup,
  writeMember,
} from '../testing/member-files.ts';
import { CASES, CLUSTER, LOG, LOST_B } from '../testing/repair-cases.ts';
import { keyIdOf } from './copies.ts';
import { inspectMember, surveyInspected } from './inspect.ts';
import { checkSurvivor } from './lost-quorum.ts';
import { rebuild } from './rebuild.ts';
import { type RepairOptions, repairMember } from './repair.ts';

async function repair({ dataDir, walDir }: DataPaths, options: Partial<RepairOptions>) {
  const defaults = {
    disk: nodeDisk,
    observer: observerOf(),
    backup: undefined,
    openArchive: undefined,
    peers: [],
    bumpRevision: 100,
    approve() {},
  };
  let isReleased = false;
  const repaired = await repairMember(
    await inspectMember(dataDir, walDir),
    { releaseWal: () => (isReleased = true) },
    { ...defaults, ...options },
  );
  assert.equal(isReleased, repaired !== undefined);
  return repaired;
}

type Records = (bucket: BucketName) => Buffer[][];

function summaryOf(records: Records, v2: Uint8Array): string {
  const keys = records('key')
    .map(([, value]) => keyIdOf(value!))
    .join('');
  const v2Keys = [
    ...new Set(
      Buffer.from(v2)
        .toString()
        .match(/(?<=v2-)\w/g),
    ),
  ]
    .sort()
    .join('');
  const isSecured = records('auth').some(([key, value]) => String(key) === 'authEnabled' && value![0] === 1);
  const alarms = records('alarm').map(([key]) => `alarm ${AlarmMember.decode(key!).alarm}`);
  return [
    keys,
    v2Keys,
    mainOf(records('key').at(-1)![0]!),
    ...(isSecured ? ['secured'] : []),
    ...alarms,
  ].join(' ');
}

for (const [name, one] of Object.entries(CASES)) {
  test(`a repair of: ${name}`, async (t) => {
    const { log = LOG, archive, doubts = [] } = one;
    const paths = await writeMember(t, { log, ...one });
    const peer = one.peer && (await writeMember(t, { log, memberId: 2n, ...one.peer }));
    const before = filesOf(paths.dataDir);
    const lines: string[] = [];
    const repairing = repair(paths, {
      observer: observerOf(lines),
      backup: one.backup && (await writeBackup(t, one.backup, one.lineage)),
      openArchive: archive && (() => archiveOf(t, { log, bases: [2], ...archive })),
      peers: peer ? [surveyInspected(await inspectMember(peer.dataDir, peer.walDir))] : [],
      approve({ sentences, isComplete, recovery }) {
        lines.push(...sentences, recovery ? `others ${recovery.others}; unseen ${recovery.unseen}` : '');
        const found = sentences.filter((line) => line.startsWith('- '));
        assert.ok(
          found.length === doubts.length && doubts.every((doubt, at) => doubt.test(found[at]!)),
          sentences.join('\n'),
        );
        assert.deepEqual(
          [isComplete, recovery !== undefined],
          [doubts.length === 0, [log, one.stored, one.peer?.log].includes(CLUSTER)],
        );
      },
    });
    if (one.refusal !== undefined) {
      await assert.rejects(repairing, { message: one.refusal });
      return assert.deepEqual(filesOf(paths.dataDir), before);
    }
    assert.deepEqual(filesOf((await repairing)!.copy), before);
    if (one.says !== undefined) assert.match(lines.join('\n'), one.says);
    assert.equal(existsSync(`${paths.backendDir}.building`), false);

    const { snapshot, contents } = readMemberLog(nodeDisk, paths.walDir, paths.snapDir);
    const v2 = Buffer.concat([snapshot?.data ?? emptyBytes, ...contents.entries.map(({ data }) => data)]);
    const view = new StoreView(paths.backendDir);
    t.after(() => view.close());
    assert.deepEqual(view.pin(), { index: contents.hardState.commit, term: 2 });
    const found: Records = (bucket) =>
      Array.from(view.entries(bucket), (record) => record.map((bytes) => Buffer.from(bytes)));
    const truth = await stateAfter(log);
    const expected: Records = (bucket) =>
      truth.backend
        .range(bucket, emptyBytes, undefined, 0)
        .map(({ key, value }) => [Buffer.from(key), Buffer.from(value)]);
    assert.deepEqual(
      [summaryOf(found, v2), found('members').length],
      [one.leaves ?? summaryOf(expected, truth.v2), 1],
    );
    if (one.leaves === undefined)
      for (const bucket of ['key', 'lease', 'auth', 'authUsers'] as const)
        assert.deepEqual(found(bucket), expected(bucket));
  });
}

test('nothing changes without approval or room, and an interrupted repair begins again from the kept files', async (t) => {
  const paths = await writeMember(t, { log: LOG, ...LOST_B });
  const before = filesOf(paths.dataDir);
  const diskWith = (overrides: Partial<Disk>) => ({
    disk: Object.assign(Object.create(nodeDisk), overrides),
  });
  mkdirSync(`${paths.backendDir}.building`);
  await assert.rejects(repair(paths, { approve: () => assert.fail('declined') }), /declined/);
  await assert.rejects(
    repair(paths, diskWith({ space: () => ({ freeBytes: 1, totalBytes: 1 }) })),
    /the disk is full/,
  );
  assert.deepEqual(filesOf(paths.dataDir), before);
  await assert.rejects(
    repair(
      paths,
      diskWith({ remove: (path) => (path.endsWith('.snap') ? assert.fail('crash') : nodeDisk.remove(path)) }),
    ),
    /crash/,
  );
  const copy = join(paths.dataDir, 'before-recover-1');
  renameSync(copy, `${copy}-away`);
  await assert.rejects(repair(paths, {}), /put it back/);
  renameSync(`${copy}-away`, copy);
  const lines: string[] = [];
  assert.deepEqual(await repair(paths, { bumpRevision: 0, observer: observerOf(lines) }), {
    revision: 6,
    copy,
    hasLeftCluster: false,
  });
  assert.match(String(lines), /was interrupted/);
  assert.equal(await repair(paths, {}), undefined);
});

test('a torn or full last segment is the end of the log only if the store confirms it', async (t) => {
  for (const { end, stored } of combinations({
    end: [{ tail: 'torn' }, { endsWithFullSegment: true }],
    stored: [LOG, []],
  })) {
    const remains = await remainsOf(t, { log: LOG, stored });
    Object.assign(remains.wal, end);
    const workspace = new Workspace(testDirectory(t), observerOf());
    const { doubts } = await rebuild(
      remains,
      { archive: undefined, backup: undefined, peers: [] },
      workspace,
      0,
    ).finally(() => workspace.remove());
    assert.equal(doubts.length, stored === LOG ? 0 : 1);
  }
});

test('no repair or recovery begins beside a running majority, but an interrupted one is finished', async (t) => {
  const others = [await freePort(), await freePort()].map((id) => memberOf(id));
  for (const { id } of others) {
    const server = createServer((_request, response) =>
      response.setHeader('x-etcd-cluster-id', '9').end(`[${[memberOf(1), ...others].map(encodeMember)}]`),
    );
    await once(server.listen(Number(id), '127.0.0.1'), 'listening');
    t.after(() => server.close().closeAllConnections());
  }
  const log = logOf(put('a'), ...others.map((member) => change(ConfChangeType.ConfChangeAddNode, member)));
  const paths = await writeMember(t, { log, inStore: ['value of a'] });
  await assert.rejects(repair(paths, { openArchive: () => assert.fail() }), /the quorum is not lost/);
  const check = (isRecovering: boolean) =>
    checkSurvivor({ memberId: 1n, isRecovering } as never, { storeDirectory: paths.backendDir } as never);
  await assert.rejects(check(false), /the quorum is not lost/);
  assert.deepEqual(await check(true), { unchecked: [], withoutFiles: [] });
});
