import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type Disk,
  DiskError,
  type DiskFile,
  type DiskOpenMode,
  emptyBytes,
  seededRandom,
} from '@quorate/base';
import { combinations, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { ConfChange, ConfChangeType, ConfState, type Entry } from '@quorate/proto';
import { updateRecord } from '@quorate/server/internal';
import {
  type EtcdSnapshot,
  encodeRevisionKey,
  type History,
  mainOf,
  readV2Backup,
  restoredOrigin,
  type Salvage,
  Snapshotter,
  type StoreRemains,
} from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import { openSnapshot } from '../restore/restore-source.ts';
import { encodeV2Store } from '../restore/v2-tree.ts';
import {
  change,
  grant,
  HISTORY,
  logOf,
  type MemberFiles,
  memberOf,
  put,
  remainsOf,
  writeBackup,
  writeMember,
} from '../testing/member-files.ts';
import { placeBackup } from './backup.ts';
import { pastBadSectors } from './bad-sectors.ts';
import { type Base, basesOf } from './bases.ts';
import { chooseCandidate, inspectMember, surveyInspected } from './inspect.ts';
import { checkFiles, type Damage, type MemberRemains, readRemains } from './member-remains.ts';

const {
  ConfChangeAddNode: ADD,
  ConfChangeAddLearnerNode: ADD_LEARNER,
  ConfChangeRemoveNode: REMOVE,
} = ConfChangeType;
const LOG = logOf(
  put('a'),
  change(ADD_LEARNER, memberOf(2, true)),
  put('b'),
  change(ADD, memberOf(3)),
  change(REMOVE, memberOf(3)),
  put('c'),
);

test('no replay crosses a restore or a recovery, whose changes are in no entry', async (t) => {
  const cases: [History['kind'], snapshotAt: number, restoredAt: number, changedAt: number][] = [
    ['founded', 6, 0, 0],
    ['restored', 0, 1, 1],
    ['restored', 6, 1, 1],
    ['recovered', 6, 0, 6],
    ['adopted', 1, 1, 1],
    ['adopted', 4, 0, 0],
  ];
  for (const [kind, snapshotAt, restoredAt, changedAt] of cases) {
    const remains = await remainsOf(t, {
      log: LOG,
      stored: [],
      snapshotAt,
      history: { ...HISTORY, kind },
      inWal: ['value of a'],
    });
    assert.deepEqual([remains.restoredAt, remains.offlineChangeAt], [restoredAt, changedAt]);
    for (const { from, to } of combinations({ from: [0, 1, 5], to: [5, 7] })) {
      const wanted = LOG.slice(from, to).map(({ index }) => index);
      const missing = wanted.filter((index) => index <= changedAt || remains.wal.termAt(index) === undefined);
      assert.deepEqual(
        remains.log.gaps(from, to),
        missing.length === 0 ? [] : [{ first: missing[0], last: missing.at(-1) }],
      );
      assert.deepEqual(
        Array.from(remains.log.entries(from, to), ({ index }) => index),
        wanted.filter((index) => !missing.includes(index)),
      );
    }
  }
});

test('the members are those of any file, unless a whole store has applied every change', async (t) => {
  const refused = logOf(change(ADD, { ...memberOf(1), id: 4n }));
  const promotion = ConfChange.create({
    type: ADD,
    nodeID: 2n,
    context: Buffer.from(JSON.stringify({ id: 2, isPromote: true })),
  });
  const cases: [MemberFiles, string, lastIndex: number][] = [
    [{ log: LOG, stored: [] }, '1,2 learns', 7],
    [{ log: LOG, stored: [], purgedTo: 7 }, '1,2 learns', 7],
    [{ log: logOf(change(ADD_LEARNER, memberOf(2, true)), promotion), stored: [] }, '1,2', 3],
    [{ log: LOG.slice(0, 2), stored: LOG }, '1,2 learns', 7],
    [{ log: LOG, stored: LOG.slice(0, 5) }, '1,2 learns,3', 7],
    [{ log: LOG, inStore: ['"m2"'] }, '1,2 learns', 7],
    [{ log: refused }, '1', 2],
    [{ log: refused, stored: logOf() }, '1,4', 2],
  ];
  for (const [files, expected, lastIndex] of cases) {
    const remains = await remainsOf(t, files);
    assert.equal(
      String(remains.members.map(({ id, isLearner }) => (isLearner ? `${id} learns` : id))),
      expected,
    );
    assert.deepEqual(
      [remains.walIndex, remains.lastIndex, remains.lastTerm],
      [files.log.length, lastIndex, 2],
    );
  }
});

test('an undamaged survivor does not list a member whose addition was refused', async (t) => {
  const log = logOf(
    change(ADD, memberOf(2)),
    change(ADD, { ...memberOf(1), id: 4n }),
    change(ADD, memberOf(3)),
  );
  for (const [applied, others] of [
    [4, '2,3'],
    [3, '2,3'],
    [2, '2,4,3'],
  ] as const) {
    const { dataDir, walDir } = await writeMember(t, { log, stored: log.slice(0, applied) });
    const survivor = surveyInspected(await inspectMember(dataDir, walDir));
    assert.deepEqual([survivor.damage, String(survivor.others)], [undefined, others]);
  }
});

test("a missing WAL or another member's is refused, and a snapshot of another log is not used", async (t) => {
  const paths = await writeMember(t, { log: LOG, stored: [] });
  for (const [term, data] of [
    [2, emptyBytes],
    [3, new V2Store().save()],
  ] as const) {
    new Snapshotter(nodeDisk, paths.snapDir).save({
      data,
      metadata: { index: 4, term, confState: ConfState.create() },
    });
    assert.equal(readRemains(paths).snapshot, undefined);
  }
  for (const ids of [
    { memberId: 2n, clusterId: 9n },
    { memberId: 1n, clusterId: 8n },
  ]) {
    updateRecord(nodeDisk, paths, { history: { ...ids, history: HISTORY, originIndex: 0 } });
    assert.throws(() => readRemains(paths), /belongs to another member/);
  }
  assert.throws(() => readRemains({ ...paths, walDir: testDirectory(t) }), /no usable WAL/);
});

test('the most up-to-date member is chosen, and among equals the least damaged', async (t) => {
  const candidateOf = async (memberId: bigint, damage: Damage | undefined) => {
    const paths = await writeMember(t, { log: LOG, stored: [], memberId });
    return surveyInspected({ paths, source: paths, damage, isInterrupted: false });
  };
  const [inLog, inStore] = [
    { store: undefined, log: 'lost' },
    { store: 'lost', log: undefined },
  ];
  const all = [
    await candidateOf(4n, inStore),
    await candidateOf(1n, inLog),
    await candidateOf(2n, inStore),
    await candidateOf(1n, undefined),
  ];
  assert.deepEqual(
    all.map(({ standing, others }) => `${standing} ${others}`),
    ['joining 1,2', 'voter 2', 'learner 1', 'voter 2'],
  );
  for (const count of [2, 3, 4]) assert.equal(chooseCandidate(all.slice(0, count)), all[count - 1]);
  assert.equal(chooseCandidate([...all, { ...all[1]!, lastIndex: 8 }]).damage, inLog);
});

test('only the unreadable pages of a read are replaced, and any other error stays one', () => {
  const bytes = Buffer.from(seededRandom(1).fill(new Uint8Array(10_000)));
  const open = (mode: DiskOpenMode, ...codes: string[]) => {
    const read: DiskFile['read'] = (into, start, length, position) => {
      if (position <= 5000 && 5000 < position + length)
        throw new DiskError(codes.shift() ?? 'EIO', 'read', '');
      return bytes.copy(into, start, position, position + length);
    };
    return pastBadSectors({ open: () => ({ read, size: () => bytes.length }) } as unknown as Disk).open(
      '',
      mode,
    );
  };
  for (const { position, end } of combinations({
    position: [0, 100, 4096, 4500],
    end: [6000, 8192, 9000, 12_000],
  })) {
    const [into, expected] = [Buffer.alloc(13_000), Buffer.alloc(13_000)];
    const count = Buffer.from(bytes).fill(0xff, 4096, 8192).copy(expected, 7, position, end);
    assert.equal(open('read').read(into, 7, end - position, position), count);
    assert.ok(into.equals(expected));
  }
  for (const file of [open('update'), open('read', 'EACCES'), open('read', 'EIO', 'EACCES')])
    assert.throws(() => file.read(Buffer.alloc(6000), 0, 6000, 0), DiskError);
});

test('a backup is trusted only where its history proves its place, and refused where it has none', async (t) => {
  const log = logOf(put('a'), put('b'), grant(1n), put('c'));
  const [whole, purged] = [
    await remainsOf(t, { log, stored: [] }),
    await remainsOf(t, { log, stored: [], purgedTo: 2 }),
  ];
  const OTHER = '2'.repeat(16);
  const open = async (entries: Entry[], ...lineage: string[]) => {
    const file = openSnapshot(await writeBackup(t, entries, lineage));
    t.after(() => file.close());
    return file;
  };
  const early = log.slice(0, 4);
  const [own, unnamed, other, later] = [
    await open(early, HISTORY.id),
    await open(early),
    await open(early, OTHER),
    await open(early, OTHER, HISTORY.id),
  ];
  const source = await open(logOf(put('a'), put('b', 'another'), put('x', 'value of b')), OTHER);
  const as = (kind: History['kind'], fields: Partial<MemberRemains> = {}, origin = OTHER) => ({
    ...fields,
    history: { ...HISTORY, kind, origin, ancestors: [OTHER] },
  });
  const records =
    (['key', 'auth'] as const).flatMap((bucket) => [...source.entries(bucket)]).length +
    [...source.entries('meta')].filter(([key]) => !/^(confState|quorateHistory)$/.test(String(key))).length;
  const restored = (bump: number, v2Bump = bump) =>
    as(
      'restored',
      { restoredAt: 1, members: [] },
      restoredOrigin(
        [OTHER],
        { records, revision: 4 },
        bump,
        encodeV2Store([memberOf(1)], readV2Backup(source) as Uint8Array, v2Bump),
      ),
    );
  const storeWith = (revision: number, value: string) =>
    ({
      revisions: () => [{ key: encodeRevisionKey(revision, 0, false), value: Buffer.from(value) }],
    }) as unknown as StoreRemains;
  const cases: [EtcdSnapshot, Partial<MemberRemains>, string | RegExp, isImported?: boolean][] = [
    [own, {}, 'index 4, revision 3'],
    [own, { store: storeWith(3, 'forked') }, /another cluster/],
    [
      await open(
        early.map((entry) => ({ ...entry, term: 1 })),
        HISTORY.id,
      ),
      {},
      /another cluster/,
    ],
    [unnamed, {}, 'index 4, revision 3', true],
    [unnamed, {}, 'index 4, revision 3, unproven'],
    [unnamed, { history: undefined }, 'index 4, revision 3, unproven'],
    [unnamed, { memberId: 2n }, /another cluster/],
    [other, {}, /new data directory$/],
    [other, purged, /new data directory$/],
    [later, as('adopted'), /another cluster/],
    [source, as('adopted'), 'index 4, revision 4, unproven'],
    [other, as('adopted', { restoredAt: 1 }), 'index 4, revision 3, unproven'],
    [other, as('adopted', { ...purged, lastIndex: 4 }), 'index 4, revision 3, unproven'],
    [other, as('adopted', { ...purged, lastIndex: 3 }), 'index 1, revision 3, unproven'],
    [other, as('adopted', { restoredAt: 3 }), 'index 3, revision 3, unproven'],
    [source, as('adopted', { restoredAt: 1 }), 'index 1, revision 4, unproven'],
    [other, as('recovered', { offlineChangeAt: 5 }), 'index 4, revision 3, unproven'],
    [other, { history: { ...HISTORY, kind: 'recovered' } }, /another cluster/],
    [other, as('recovered', { offlineChangeAt: 4 }), /another cluster/],
    [other, as('recovered', { offlineChangeAt: 1, restoredAt: 1 }), 'index 4, revision 3, unproven'],
    [source, restored(0), 'index 1, revision 4'],
    [source, restored(500), 'index 1, revision 504'],
    // Quorate 0.10 did not bump the v2 index.
    [source, restored(500, 0), 'index 1, revision 504'],
    [source, restored(77), 'index 1, revision 81'],
    [source, { ...restored(33), store: storeWith(37, '') }, 'index 1, revision 37'],
    [source, { ...restored(33), store: storeWith(37, 'value') }, /pass the --bump-revision/],
    [source, as('restored', purged), 'index 1, revision 4, unproven'],
  ];
  for (const [at, [file, fields, expected, isImported = false]] of cases.entries()) {
    const place = (): string => {
      const { base, copy } = placeBackup({ ...whole, ...fields }, { file, isImported }, 77);
      const revisions: number[] = [];
      copy.read((bucket, key) => bucket === 'key' && revisions.push(mainOf(key)));
      assert.deepEqual(
        [revisions.indexOf(copy.wholeUpTo), copy.v2 !== undefined],
        [revisions.length - 1, true],
      );
      return `index ${base.index}, revision ${copy.wholeUpTo}${base.unproven ? ', unproven' : ''}`;
    };
    if (typeof expected === 'string') assert.equal(place(), expected, `case ${at}`);
    else assert.throws(place, expected, `case ${at}`);
  }
});

test('the base that leaves the least in doubt comes first, and one without the start of the log last', async (t) => {
  const remains = await remainsOf(t, { log: LOG, stored: [], purgedTo: 4 });
  const salvaged = (fields: Partial<Salvage>) => ({
    salvage: { expectedRecords: 30, foundRecords: 30, doubtful: [], damagedBuckets: [], ...fields },
  });
  const doubtful = [{ first: 1, last: 1 }];
  const ordered = [
    salvaged({ foundRecords: 0 }),
    { unproven: 'why' },
    salvaged({ doubtful }),
    salvaged({ doubtful, foundRecords: 27 }),
    { index: 3 },
    { index: 2 },
    salvaged({ doubtful, foundRecords: 24 }),
    salvaged({ damagedBuckets: ['lease'] }),
    { ...salvaged({}), index: undefined },
    salvaged({ doubtful, expectedRecords: undefined }),
  ].map((fields, at) => ({ name: `${at}`, index: 4, ...fields }) as Base);
  assert.deepEqual(
    basesOf(remains, ordered.toReversed(), []).map(({ name }) => name),
    [...ordered.map(({ name }) => name), 'the start of the log'],
  );
});

test('a bad sector that only the search past the end of the log meets is damage, and no other error is', async (t) => {
  const paths = await writeMember(t, { log: logOf(put('a')) });
  const open = t.mock.method(nodeDisk, 'open');
  assert.equal((await checkFiles(paths)).damage, undefined);
  const last = open.mock.callCount() - 1;
  const failingLast = (code: string) => {
    open.mock.mockImplementationOnce(
      () => assert.fail(new DiskError(code, 'read', '')),
      open.mock.callCount() + last,
    );
    return checkFiles(paths).then(({ damage }) => damage);
  };
  assert.match(String((await failingLast('EIO'))?.log), /EIO/);
  await assert.rejects(failingLast('EACCES'), /EACCES/);
});
