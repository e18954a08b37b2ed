import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type DiskCallback, DiskError } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from './disk-node.ts';
import { writeFileDurably, writeFileDurablyAsync } from './durable-file.ts';

/** A directory with one file, which contains `old`. */
function setUp(t: TestContext): { directory: string; path: string } {
  const directory = testDirectory(t);
  const path = join(directory, 'file');
  writeFileSync(path, 'old');
  return { directory, path };
}

test('the file is synced before the rename, and the directory after it', (t) => {
  const { directory, path } = setUp(t);
  const synced: string[] = [];
  const record = (what: string): void => void synced.push(`${what}: ${readFileSync(path, 'utf8')}`);
  const open = nodeDisk.open.bind(nodeDisk);
  t.mock.method(nodeDisk, 'open', (...args: Parameters<typeof open>) =>
    Object.assign(open(...args), { dataSync: () => record('file') }),
  );
  t.mock.method(nodeDisk, 'syncDirectory', () => record('directory'));
  writeFileDurably(nodeDisk, path, [Buffer.from('n'), Buffer.from('ew')]);
  assert.deepEqual(synced, ['file: old', 'directory: new']);
  assert.deepEqual(readdirSync(directory), ['file']);
});

test('a failed write or verification keeps the old contents and leaves no temporary file', async (t) => {
  const { directory, path } = setUp(t);
  const failure = new Error('failed');
  const assertUnchanged = (): void => {
    assert.deepEqual(readdirSync(directory), ['file']);
    assert.equal(readFileSync(path, 'utf8'), 'old');
  };
  function* chunks(): Generator<Buffer> {
    yield Buffer.from('new');
    throw failure;
  }
  assert.throws(() => writeFileDurably(nodeDisk, path, chunks()), failure);
  assertUnchanged();
  const reject = (): Promise<void> => Promise.reject(failure);
  await assert.rejects(writeFileDurablyAsync(path, reject), failure);
  assertUnchanged();
  await assert.rejects(
    writeFileDurablyAsync(path, (file) => file.writeFile('new'), { verify: reject }),
    failure,
  );
  assertUnchanged();
});

test('an unsupported directory fsync is ignored only on request, and an I/O error never', async (t) => {
  const { directory, path } = setUp(t);
  let code = 'EINVAL';
  const failure = (): DiskError => new DiskError(code, 'fsync', directory);
  t.mock.method(nodeDisk, 'syncDirectory', () => {
    throw failure();
  });
  t.mock.method(nodeDisk, 'syncDirectoryAsync', (_path: string, done: DiskCallback) => done(failure()));
  for (const write of [
    async (allowUnsyncedDirectory: boolean) =>
      writeFileDurably(nodeDisk, path, [], { allowUnsyncedDirectory }),
    (allowUnsyncedDirectory: boolean) =>
      writeFileDurablyAsync(path, async () => {}, { allowUnsyncedDirectory }),
  ]) {
    code = 'EINVAL';
    await write(true);
    await assert.rejects(write(false), { code });
    code = 'EIO';
    await assert.rejects(write(true), { code });
  }
});
