import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { systemClock } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import {
  AlarmAction,
  AlarmRequest,
  ClusterMemberAttrSetRequest,
  DeleteRangeRequest,
  EntryType,
  InternalAuthenticateRequest,
  InternalRaftRequest,
  PutRequest,
  RequestHeader,
  TxnRequest,
  V2Request,
  WalMetadata,
} from '@quorate/proto';
import { foundingEntries, Wal } from '@quorate/storage';
import { dataPaths } from '../../datadir/data-dir.ts';
import { acknowledgedBeyond } from '../../datadir/evidence/unrecovered-writes.ts';
import { encodeRegistration } from '../../member/witness/registrations.ts';
import { attributesPath } from '../../state/membership/cluster.ts';
import { historyOf, memberOf, testProcess } from '../testing/fixtures.ts';
import { surveyWrites } from './survey.ts';

const v3 = (request: Partial<InternalRaftRequest>): Uint8Array =>
  InternalRaftRequest.encode(InternalRaftRequest.create(request));
const v2 = (method: string, path: string): Uint8Array =>
  V2Request.encode(V2Request.create({ ID: 1n, method, path }));

function survey(t: TestContext, payloads: readonly Uint8Array[], commit: number, terms: number[] = []) {
  const paths = dataPaths(testDirectory(t), undefined);
  mkdirSync(paths.snapDir, { recursive: true });
  const identity = WalMetadata.encode(WalMetadata.create({ nodeID: 1n, clusterID: 9n }));
  const wal = Wal.create(nodeDisk, paths.walDir, identity, { clock: systemClock, segmentBytes: 2 ** 15 });
  const entries = payloads.map((data, at) => ({
    type: EntryType.EntryNormal,
    index: at + 1,
    term: terms[at] ?? 2,
    data,
  }));
  wal.save({ term: 9, vote: 1n, commit }, entries);
  wal.sync();
  wal.close();
  return surveyWrites(nodeDisk, paths);
}

/** The indexes of the last applied and the last stored write, in a log whose first entry alone is committed. */
function lastWrites(t: TestContext, payloads: readonly Uint8Array[]): (number | undefined)[] {
  const writes = survey(t, payloads, 1);
  return [writes?.applied.index, writes?.last.index];
}

test('restarts, logins and reads do not count as writes', (t) => {
  const payloads = [
    v3({ clusterMemberAttrSet: ClusterMemberAttrSetRequest.create({ memberID: 1n }) }),
    v3({ clusterVersionSet: { ver: '3.5.0' } }),
    v3({ authenticate: InternalAuthenticateRequest.create({ name: 'root' }) }),
    v3({ alarm: AlarmRequest.create({ action: AlarmAction.GET }) }),
    v3({ authUserList: {} }),
    v2('PUT', attributesPath(1n)),
    v2('QGET', '/1/a'),
  ];
  assert.deepEqual(lastWrites(t, payloads), [0, 0]);
});

test('lease checkpoints and compactions do not count as writes', (t) => {
  const payloads = [
    v3({ leaseCheckpoint: { checkpoints: [{ ID: 1n, remainingTTL: 60 }] } }),
    v3({ compaction: { revision: 2, physical: false } }),
  ];
  assert.deepEqual(lastWrites(t, payloads), [0, 0]);
});

test("a witness's registration does not count as a write", (t) => {
  assert.deepEqual(lastWrites(t, [encodeRegistration({ id: 'a', pair: [1n, 2n] })]), [0, 0]);
});

test('an expiry does not count as a write', (t) => {
  const header = RequestHeader.create({ isExpiry: true });
  assert.deepEqual(lastWrites(t, [v3({ header, leaseRevoke: { ID: 1n } }), v2('SYNC', '')]), [0, 0]);
});

test('any other request counts as a write, even if it cannot be decoded', (t) => {
  for (const payload of [
    v3({ put: PutRequest.create({ key: Buffer.from('a') }) }),
    v3({ deleteRange: DeleteRangeRequest.create() }),
    v3({ txn: TxnRequest.create() }),
    v3({ leaseGrant: { ID: 1n, TTL: 60 } }),
    v3({ leaseRevoke: { ID: 1n } }),
    v3({ authEnable: {} }),
    v3({ alarm: AlarmRequest.create({ action: AlarmAction.ACTIVATE }) }),
    v2('PUT', '/1/a'),
    v2('PUT', '/2/users/root'),
    Uint8Array.of(0x22, 5),
  ])
    assert.deepEqual(lastWrites(t, [payload, payload, v2('QGET', '/1/a')]), [1, 2]);
});

test('each write that a recovery may lack holds a member back, unless a later leader shows that it was not committed', (t) => {
  // The recovered log ends at index 2. In each log, w is a write and r a read.
  for (const [log, terms, commit, recoveredTerm, waits] of [
    ['wwrr', [2, 2, 2, 2], 4, 2, false],
    ['wwrr', [2, 2, 2, 2], 1, 2, false],
    ['wwrw', [2, 2, 2, 2], 2, 2, true],
    ['wwww', [2, 2, 2, 2], 1, 3, false],
    ['wwr', [2, 2, 4], 1, 3, true],
    ['wrr', [2, 2, 4], 1, 3, false],
    ['wwrw', [2, 2, 2, 2], 3, 2, true],
    ['wrr', [2, 3, 4], 3, 3, false],
    ['wwr', [2, 2, 4], 3, 3, true],
    ['rrr', [2, 2, 4], 3, 3, false],
  ] as const) {
    const payloads = [...log].map((kind) => v2(kind === 'w' ? 'PUT' : 'QGET', '/1/a'));
    const point = { historyId: 'b', predecessor: 'a', last: { index: 2, term: recoveredTerm } };
    const loss = acknowledgedBeyond(point, survey(t, payloads, commit, [...terms])!);
    assert.equal(loss !== undefined, waits, `${log} ${terms} ${commit}`);
  }
});

test('a write that is not marked committed counts in a pair only if a witness let a member write alone', (t) => {
  const ends = [false, true].map((hasWitness) => {
    const { disk, paths, clock, setHistory, setRecord } = testProcess(t);
    const founding = foundingEntries([memberOf(1), memberOf(2)]);
    const identity = WalMetadata.encode(WalMetadata.create({ nodeID: 1n, clusterID: 9n }));
    const wal = Wal.create(disk, paths.walDir, identity, { clock, segmentBytes: 2 ** 15 });
    const write = { type: EntryType.EntryNormal, index: 3, term: 2, data: v2('PUT', '/1/a') };
    wal.save({ term: 2, vote: 1n, commit: 2 }, [...founding, write]);
    wal.sync();
    wal.close();
    setHistory(historyOf(1));
    if (hasWitness) setRecord({ witness: { history: historyOf(1).id } as never });
    return surveyWrites(disk, paths)?.end.index;
  });
  assert.deepEqual(ends, [2, 3]);
});
