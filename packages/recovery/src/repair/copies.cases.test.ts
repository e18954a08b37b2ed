// Every small history, compaction, hole and age of a copy. A store is a list of changes, and a capital letter is a delete.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyBytes } from '@quorate/base';
import { combinations, sequences } from '@quorate/base/testing';
import { KeyValue } from '@quorate/proto';
import {
  type BucketName,
  encodeRevisionKey,
  mainOf,
  type RevisionRange,
  type Salvage,
  type StoreRemains,
} from '@quorate/storage';
import { grant, logOf, put, remainsOf, remove, stateAfter } from '../testing/member-files.ts';
import { bytesOf, type Copy, findAuthCopy, findSpares, firstDifference, storeCopy } from './copies.ts';
import { keysInDoubt, restoreLeases } from './doubtful-keys.ts';
import { keysText, rangesText } from './doubts.ts';
import { surveyCommit } from './member-remains.ts';

interface Change {
  readonly main: number;
  readonly letter: string;
  readonly key: Buffer;
  readonly value: Buffer;
}

const changesOf = (letters: Iterable<string>): Change[] =>
  Array.from(letters, (letter, at) => ({
    main: at + 2,
    letter,
    key: Buffer.from(encodeRevisionKey(at + 2, 0, letter < 'a')),
    value: Buffer.from(KeyValue.encode(KeyValue.create({ key: Buffer.from(letter.toLowerCase()) }))),
  }));

/** What a compaction leaves. */
function compact(changes: readonly Change[], revision: number): Change[] {
  const isReplaced = (old: Change): boolean =>
    changes.some(({ main, value }) => old.main < main && main <= revision && value.equals(old.value));
  return changes.filter((one) => one.main >= revision || (one.letter >= 'a' && !isReplaced(one)));
}

function copyOf(changes: readonly Change[], wholeUpTo: number, bucket: BucketName = 'key'): Copy {
  const read: Copy['read'] = (visit) => {
    visit('meta', Buffer.from('term'), Buffer.alloc(8));
    for (const { main, key, value } of changes.toReversed()) if (main <= wholeUpTo) visit(bucket, key, value);
  };
  return { name: 'the copy', index: wholeUpTo, wholeUpTo, compacted: 0, unproven: undefined, read };
}

/** The store at revision 6, without its records from `from` to before `to`. */
function damage(changes: readonly Change[], revision: number, from: number, to: number) {
  const kept = compact(changes.slice(0, 5), revision);
  const lost = kept.splice(from, to - from);
  const hole = { first: kept[from - 1]?.main ?? 1, last: (kept[from]?.main ?? Infinity) - 1 };
  const salvage = {
    position: { index: 6, term: 2 },
    compaction: { revision, isFinished: true },
    holes: [hole],
    lostRecords: lost.length,
    lacks: (key: Buffer) => hole.first < mainOf(key) && mainOf(key) <= hole.last,
  } as unknown as Salvage;
  return {
    lost,
    hole,
    salvage,
    store: { format: 3, pageBytes: 4096, revisions: () => kept } as unknown as StoreRemains,
  };
}

const mainsOf = (ids: Iterable<string> = []): number[] => Array.from(ids, (id) => mainOf(bytesOf(id))).sort();

test('a copy adds only records that the store had, and all of them if it has seen the compaction', () => {
  const cases = combinations({ revision: [1, 4, 5, 6], from: [0, 1, 2], count: [1, 2], age: [3, 5, 6, 7] });
  for (const middle of sequences(['a', 'A', 'c'], 3)) {
    const changes = changesOf(['a', 'b', ...middle, 'd']);
    for (const { revision, from, count, age } of cases) {
      const { lost, hole, salvage, store } = damage(changes, revision, from, from + count);
      if (lost.length < count) continue;
      const taken = mainsOf(findSpares(store, salvage, [copyOf(changes, age)]).proven);
      const available = lost.map(({ main }) => main).filter((main) => main <= age);
      const name = `ab${middle.join('')}, compacted at ${revision}, without ${available}, copied at ${age}`;
      assert.ok(
        taken.every((main) => available.includes(main)),
        name,
      );
      if (age >= revision && (age <= 6 || hole.last <= 6)) assert.equal(taken.length, available.length, name);
    }
  }
});

test('records from before a compaction that the copy has not seen are proved only by their count', () => {
  const spares = (letters: string, revision: number, lost: number, fields: Partial<Salvage> = {}) => {
    const { store, salvage } = damage(changesOf(letters), revision, 0, lost);
    const { proven, possible } = findSpares(store, { ...salvage, ...fields }, [
      copyOf(changesOf(letters), 3),
    ]);
    return `${mainsOf(proven)}; ${mainsOf(possible)}`;
  };
  assert.equal(spares('abcde', 6, 2), '2,3; ');
  assert.equal(spares('abcae', 6, 1), '3; ');
  assert.equal(spares('abcAe', 6, 1), '; ');
  for (const unknown of [
    { position: undefined },
    { lostRecords: undefined },
    { compaction: { revision: 6, isFinished: false } },
  ])
    assert.equal(spares('abcde', 6, 2, unknown), '; ');
  const withLaterHole = (first: number) =>
    spares('abcde', 4, 2, {
      holes: [
        { first: 1, last: 3 },
        { first, last: 6 },
      ],
    });
  assert.deepEqual([4, 5].map(withLaterHole), ['; ', '; 2,3']);
});

test('a large candidate counts as all its pieces', () => {
  const value = Buffer.from(
    KeyValue.encode(KeyValue.create({ key: Buffer.from('a'), value: Buffer.alloc(9000) })),
  );
  const changes = changesOf('abcde').map((one) => (one.letter === 'a' ? { ...one, value } : one));
  const { store, salvage } = damage(changes, 6, 0, 2);
  const proven = (lostRecords: number): number[] =>
    mainsOf(findSpares(store, { ...salvage, lostRecords }, [copyOf(changes, 3)]).proven);
  assert.deepEqual([2, 3, 4].map(proven), [[], [], [2, 3]]);
});

test('a damaged store is a copy up to its first hole, without its damaged buckets', async (t) => {
  const log = logOf(put('a'), put('b'), put('c'), { authRoleAdd: { name: 'readers' } });
  const storeWith = async (...inStore: string[]) => (await remainsOf(t, { log, inStore })).store;
  const [whole, holed] = [await storeWith(), await storeWith('value of b', 'readers')];
  const copies = [holed, whole].map((store) => storeCopy('', store)!);
  assert.deepEqual(
    copies.map(({ index, wholeUpTo, compacted }) => [index, wholeUpTo, compacted]),
    [
      [5, 2, 1],
      [5, 4, 1],
    ],
  );
  assert.equal(storeCopy('', await storeWith('consistent_index')), undefined);
  const { authRevision } = surveyCommit(whole, whole.commits[0]);
  assert.deepEqual(
    [authRevision, Buffer.alloc(8), undefined].map((own) => findAuthCopy(own, 'authRoles', copies)),
    [copies[1], undefined, undefined],
  );
  const fork = (await remainsOf(t, { log: logOf(put('a'), put('x')) })).store;
  assert.deepEqual([firstDifference(holed, whole), firstDifference(whole, fork)], [undefined, 3]);
  assert.equal(storeCopy('', Object.assign(fork, { format: 1 })), undefined);
});

test('the keys of a copy are named if the result lacks them, or has them from the copy alone', async (t) => {
  const log = logOf(put('a'), put('b'), put('c'), put('d'), put('e'), remove('e'), put('d'));
  const { backend } = await stateAfter(log);
  backend.deleteRevision(4, 0, false);
  const { store } = await remainsOf(t, { log, inStore: ['value of b', 'value of d'] });
  const named = (...doubtful: RevisionRange[]) =>
    keysInDoubt(copyOf(changesOf('abcdeE'), 7), backend, store, doubtful)
      .join(' ')
      .replace(/ the copy.*?since/g, '');
  assert.deepEqual([named(), named({ first: 2, last: 3 }, { first: 5, last: 7 })], ['', '']);
  assert.equal(named({ first: 4, last: 4 }), 'These keys were not taken from: "c".');
  assert.equal(
    named({ first: 8, last: 8 }),
    'These keys were not taken from: "c". These keys are as in: "b".',
  );
});

test('a lost lease returns only for a key that still has it, and only from a proven copy', async () => {
  const ids = [1n, 2n, 3n, 4n];
  const { backend } = await stateAfter(
    logOf(...ids.map(grant), ...ids.map((id) => put(`k${id}`, '', id)), put('k3')),
  );
  const records = () =>
    backend
      .range('lease', emptyBytes, undefined, 0)
      .map(({ key, value }) => ({ main: 0, letter: '', key: Buffer.from(key), value: Buffer.from(value) }));
  const leases = records().slice(0, 3);
  for (const { key } of leases) backend.delete('lease', key);
  const all = copyOf(leases, 0, 'lease');
  assert.deepEqual(
    restoreLeases(backend, [{ ...all, unproven: 'why' }, copyOf(leases.slice(1), 0, 'lease')]),
    ['These keys have lost their lease: "k1".'],
  );
  assert.deepEqual(restoreLeases(backend, [all]), []);
  assert.deepEqual(
    records().map(({ key }) => key[7]),
    [1, 2, 4],
  );
});

test('a report lists ranges and keys briefly', () => {
  assert.equal(
    rangesText([
      { first: 1, last: 1 },
      { first: 3, last: 4 },
      { first: 6, last: Infinity },
    ]),
    '1, 3 to 4, 6 and later',
  );
  const keys = ['a', 'a', '\xff', 'b'].map(bytesOf);
  assert.deepEqual([keysText(keys, 2), keysText(keys, 3)], ['"a", 0xff and 1 more', '"a", 0xff, "b"']);
});
