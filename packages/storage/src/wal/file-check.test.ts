import assert from 'node:assert/strict';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { combinations, FakeClock, needsUnix, testDirectory, until } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { Entry } from '@quorate/proto';
import { WalFileCheck } from './file-check.ts';
import { Wal } from './wal.ts';

function setUp(t: TestContext) {
  const options = { clock: new FakeClock(), segmentBytes: 256 * 1024, unsafeNoSync: true };
  const wal = Wal.create(nodeDisk, testDirectory(), Buffer.from('m'), options);
  t.after(() => wal.close());
  const write = (bytes = 1): void => {
    wal.save(undefined, [Entry.create({ term: 1, index: wal.lastIndex + 1, data: Buffer.alloc(bytes) })]);
    wal.sync();
  };
  return { wal, write, check: new WalFileCheck(wal) };
}

const LOSSES: Record<string, (path: string, copy: Buffer) => void> = {
  deleted: (path) => rmSync(path),
  replaced(path, copy) {
    writeFileSync(`${path}.copy`, copy);
    renameSync(`${path}.copy`, path);
  },
  overwritten: (path, copy) => writeFileSync(path, copy),
};

const CASES = combinations({ loss: Object.keys(LOSSES), checksBefore: [0, 1], writesAfter: [0, 1, 3] });

for (const { loss, checksBefore, writesAfter } of CASES) {
  test(
    `a segment that is ${loss} is noticed after ${checksBefore} checks and before ${writesAfter} writes`,
    needsUnix('replacing open files'),
    async (t) => {
      const { wal, write, check } = setUp(t);
      const { path } = wal.end!;
      if (checksBefore > 0) assert.equal(await check.findLost(), undefined);
      write();
      const copy = readFileSync(path);
      write();
      LOSSES[loss]!(path, copy);
      for (let count = 0; count < writesAfter; count++) write();
      assert.equal(await check.findLost(), path);
      write();
      assert.equal(await check.findLost(), path, 'a later write does not hide the loss');
    },
  );
}

test('entries full of zeros, of any length and across segments, are no loss', async (t) => {
  const { wal, write, check } = setUp(t);
  const first = wal.end!.path;
  for (const length of [0, 4000, 65_400, 70_000]) {
    for (let extra = 0; extra < 9; extra++) {
      for (let count = 0; count <= extra % 3; count++) write(length + extra);
      assert.equal(await check.findLost(), undefined);
    }
  }
  assert.notEqual(wal.end!.path, first);
});

for (const moment of ['before', 'between', 'during']) {
  test(`a purge ${moment} checks is no loss`, async (t) => {
    const { wal, write, check } = setUp(t);
    const first = wal.end!.path;
    if (moment !== 'before') assert.equal(await check.findLost(), undefined);
    write();
    const running = moment === 'during' ? check.findLost() : undefined;
    for (const bytes of [300 * 1024, 300 * 1024, 1]) write(bytes);
    wal.releaseTo(wal.lastIndex + 1);
    wal.purge(1);
    await until(() => !existsSync(first));
    assert.deepEqual([await running, await check.findLost()], [undefined, undefined]);
    assert.deepEqual([await check.reachesBackTo(wal.lastIndex), await check.reachesBackTo(0)], [true, false]);
  });
}

// A member that has lost its files exits only if this says that a start would find every write.
for (const { loss, copy } of combinations({
  loss: Object.keys(LOSSES),
  copy: ['current', 'older', 'of another WAL'],
})) {
  test(
    `a segment is whole only if it has every write: ${loss}, and the copy is ${copy}`,
    needsUnix('replacing open files'),
    async (t) => {
      const [{ wal, write, check }, other] = [setUp(t), setUp(t)];
      const { path } = wal.end!;
      write();
      assert.deepEqual([await check.findLost(), await check.isWhole()], [undefined, true]);
      const older = readFileSync(path);
      write();
      for (const bytes of [2, 100]) other.write(bytes);
      const current = readFileSync(copy === 'current' ? path : other.wal.end!.path);
      LOSSES[loss]!(path, copy === 'older' ? older : current);
      assert.equal(await check.isWhole(), copy === 'current' && loss !== 'deleted');
    },
  );
}

test(
  'a copy is not whole if the WAL is written during the check',
  needsUnix('replacing open files'),
  async (t) => {
    const { wal, write, check } = setUp(t);
    write();
    LOSSES['replaced']!(wal.end!.path, readFileSync(wal.end!.path));
    const checking = check.isWhole();
    write();
    assert.equal(await checking, false);
  },
);
