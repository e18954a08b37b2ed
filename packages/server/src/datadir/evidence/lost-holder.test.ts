import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { dataPaths, makeDataDirs } from '../data-dir.ts';
import { updateRecord } from '../record.ts';
import type { WitnessFacts } from '../record-fields.ts';
import { describeAloneWrites } from './lost-holder.ts';

test("a survivor says no more about its peer's writes than it has read in the record", (t) => {
  const paths = dataPaths(testDirectory(t), undefined);
  makeDataDirs(nodeDisk, paths);
  const describe = (index: number, unseen = [2n]): string | undefined =>
    describeAloneWrites(nodeDisk, paths, { historyId: 'h', last: { index, term: 3 }, unseen });
  const save = (peerAlone: WitnessFacts['peerAlone']): void =>
    updateRecord(nodeDisk, paths, {
      witness: {
        history: 'h',
        directory: '',
        verifiedUrl: '',
        registration: undefined,
        appliedIndex: 1,
        peerAlone,
      },
    });
  assert.equal(describe(9), undefined);
  save(undefined);
  assert.match(describe(9)!, /no note that 2 held.*may have served alone/);
  assert.equal(describe(9, [2n, 3n]), undefined);
  save({ holder: { id: 2n, sinceMs: 0 }, floor: { index: 10, term: 3, revision: 7 } });
  assert.match(describe(9)!, /2 had held it since 1970.*at least revision 7 \(index 10\).*ends at index 9/);
  assert.match(describe(10)!, /2 had held it since 1970.*no entry that this member lacks/);
  assert.equal(describe(9, []), undefined);
});
