import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { dataPaths, updateRecord } from '@quorate/server/internal';
import { aloneWritesOf } from './lost-quorum.ts';

test("a recovery names the writes that the witness's floor proves lost, also if nobody held the record", (t) => {
  const paths = dataPaths(testDirectory(t), undefined);
  mkdirSync(paths.memberDir);
  updateRecord(nodeDisk, paths, {
    witness: {
      history: 'h',
      directory: '',
      verifiedUrl: '',
      registration: undefined,
      appliedIndex: 1,
      peerAlone: undefined,
      newest: { registered: 5, floor: 20, counter: 3 },
    },
  });
  const describe = (lastIndex: number, unseen: bigint[], id = 'h'): string | undefined => {
    const history = { id, origin: id, kind: 'founded', ancestors: [], beganMs: 0 } as const;
    return aloneWritesOf(paths, { history, lastIndex, lastTerm: 2 }, unseen);
  };
  for (const unseen of [[], [2n]])
    assert.match(describe(9, unseen) ?? '', /had committed index 20.*ends at index 9.*are lost/);
  assert.equal(describe(20, []), undefined);
  assert.equal(describe(9, [], 'another'), undefined);
});
