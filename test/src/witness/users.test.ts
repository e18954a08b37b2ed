// A directory witness whose members run as different users. The process changes its effective IDs, so these tests have their own file.
import assert from 'node:assert/strict';
import { chmodSync, chownSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { testDirectory } from '@quorate/base/testing';
import { openWitnessStore, parseWitnessUrl } from '@quorate/server/internal';
import { textOf } from './store-suite.ts';

const [FIRST, SECOND, SHARED_GROUP, ROOT] = [60_001, 60_002, 60_000, 0];
const skip = process.getuid?.() !== ROOT && 'needs root';

/** Each user's primary group is its own. */
async function asUser<T>(id: number, run: () => Promise<T>): Promise<T> {
  process.setgroups?.([SHARED_GROUP]);
  process.setegid?.(id);
  process.seteuid?.(id);
  try {
    return await run();
  } finally {
    process.seteuid?.(ROOT);
    process.setegid?.(ROOT);
  }
}

function directory(t: TestContext, owner: number, group: number, mode: number): string {
  const root = testDirectory(t);
  chownSync(root, owner, group);
  chmodSync(root, mode);
  return root;
}

const open = (root: string) => openWitnessStore(parseWitnessUrl(pathToFileURL(root).href));

async function takeTurns(root: string, users: readonly number[]): Promise<void> {
  for (const [turn, user] of users.entries())
    await asUser(user, async () => {
      const found = await textOf(open(root), 'record');
      if (turn > 0) assert.equal(found?.text, String(turn - 1));
      assert.ok(await open(root).write('record', Buffer.from(String(turn)), found?.version));
    });
}

for (const [name, owner, group, mode, other] of [
  ['everyone may write to', ROOT, ROOT, 0o777, SECOND],
  ['is sticky', ROOT, ROOT, 0o1777, SECOND],
  ['their common group may write to', ROOT, SHARED_GROUP, 0o770, SECOND],
  ['passes its group on', FIRST, SHARED_GROUP, 0o2770, SECOND],
  ['one owns, while the other is root', FIRST, FIRST, 0o700, ROOT],
] as const)
  test(`two users take turns in a directory that ${name}`, { skip }, async (t) => {
    const before = process.umask();
    t.after(() => process.umask(before));
    for (const umask of [0o022, 0o077]) {
      process.umask(umask);
      await takeTurns(directory(t, owner, group, mode), [other, FIRST, other, FIRST]);
    }
  });

test('a record that 0.10 wrote is shared once its owner has read it', { skip }, async (t) => {
  const root = directory(t, ROOT, SHARED_GROUP, 0o770);
  const version = `1-${'0'.repeat(32)}`;
  await asUser(FIRST, async () => {
    mkdirSync(join(root, 'record', version), { recursive: true, mode: 0o700 });
    writeFileSync(join(root, 'record', version, 'current'), '', { mode: 0o600 });
    writeFileSync(join(root, 'record', `${version}.data`), 'old', { mode: 0o600 });
  });
  await assert.rejects(takeTurns(root, [SECOND]), /EACCES/);
  assert.deepEqual(await asUser(FIRST, () => textOf(open(root), 'record')), { text: 'old', version });
  await takeTurns(root, [SECOND, FIRST]);
});

test('a writer that crashes before it has shared its new folder does not block the other user', {
  skip,
}, async (t) => {
  const root = directory(t, ROOT, SHARED_GROUP, 0o770);
  await takeTurns(root, [FIRST]);
  await asUser(FIRST, async () => mkdirSync(join(root, 'record', `2-${'0'.repeat(32)}`), 0o700));
  await takeTurns(root, [SECOND, FIRST]);
});
