import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { migrateRecord } from '../../datadir/record.ts';
import { GoDisputes } from './go-disputes.ts';

test('a dispute that cannot be written is a warning, still counts, and is written later', async (t) => {
  const root = testDirectory(t);
  const memberDir = join(root, 'member');
  const warn = t.mock.fn();
  const open = () => new GoDisputes(nodeDisk, { memberDir }, { warn });
  const disputes = open();
  await disputes.record(7n, true);
  assert.deepEqual([warn.mock.callCount(), disputes.has(7n), open().has(7n)], [1, true, false]);
  mkdirSync(memberDir);
  migrateRecord(nodeDisk, { memberDir });
  await disputes.record(7n, true);
  assert.equal(open().has(7n), true);
});
