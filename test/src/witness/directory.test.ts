// The witness in a directory: its rules, and writers that stall or crash between any two steps.
import assert from 'node:assert/strict';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import files from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { basename, join, relative } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { openWitnessStore, parseWitnessUrl, type WitnessStore } from '@quorate/server/internal';
import { checkWitnessStore, textOf } from './store-suite.ts';

type Intercept = (operation: string, args: unknown[], run: () => Promise<unknown>) => Promise<unknown>;

/** For `holdAt`: a replacement has four operations before its rename, with two points each. */
const BEFORE_RENAME = 8;

const open = (root: string): WitnessStore => openWitnessStore(parseWitnessUrl(pathToFileURL(root).href));
const write = (root: string, text: string, version?: string): Promise<string | undefined> =>
  open(root).write('record', Buffer.from(text), version);
const read = (root: string): ReturnType<typeof textOf> => textOf(open(root), 'record');
const outcomeOf = (call: Promise<string | undefined>): Promise<string | undefined> =>
  call.catch(() => undefined);

/** Routes the store's file operations through `intercept`, which the test may replace. Nothing is really synced. */
function interceptFiles(t: TestContext): { intercept: Intercept | undefined } {
  const hook: { intercept: Intercept | undefined } = { intercept: undefined };
  const route: Intercept = (operation, args, run) => hook.intercept?.(operation, args, run) ?? run();
  for (const name of ['mkdir', 'readdir', 'rename', 'rm', 'rmdir', 'unlink', 'writeFile'] as const) {
    const original = files[name] as (...args: unknown[]) => Promise<unknown>;
    t.mock.method(files, name, (...args: unknown[]) =>
      route(name, args, () => original(...(name === 'writeFile' ? args.slice(0, 2) : args))),
    );
  }
  t.mock.method(nodeDisk, 'syncDirectoryAsync', (path: string, done: (error?: unknown) => void) =>
    route('sync', [path], async () => {}).then(() => done(), done),
  );
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  return hook;
}

/** Starts a call, and holds it before or after one of its operations. @returns undefined if it ended before that point */
function holdAt<T>(
  hook: ReturnType<typeof interceptFiles>,
  point: number,
  call: () => Promise<T>,
): Promise<(() => Promise<T>) | undefined> {
  return new Promise((resolve, reject) => {
    let points = 0;
    const pass = async (): Promise<void> => {
      if (points++ !== point) return;
      hook.intercept = undefined;
      await new Promise<void>((resume) =>
        resolve(() => {
          resume();
          return result;
        }),
      );
    };
    hook.intercept = (_operation, _args, run) => pass().then(run).finally(pass);
    const result = call();
    result.then(() => {
      if (points <= point) hook.intercept = undefined;
      resolve(undefined);
    }, reject);
  });
}

test('the directory store complies', (t) => {
  const root = testDirectory(t);
  return checkWitnessStore(() => open(root), 5);
});

test('a missing directory is an error, and is not created', async (t) => {
  const root = join(testDirectory(t), 'mount');
  await assert.rejects(read(root), /does not exist; mount or create it/);
  await assert.rejects(write(root, 'first'), /does not exist; mount or create it/);
  assert.equal(existsSync(root), false);
});

test('damaged files never look like a missing object', async (t) => {
  for (const lost of ['pointer', 'data', 'folder']) {
    const root = testDirectory(t);
    const version = join(root, 'record', (await write(root, 'first'))!);
    if (lost === 'folder') {
      rmSync(join(root, 'record'), { recursive: true });
      writeFileSync(join(root, 'record'), '');
    } else rmSync(lost === 'data' ? `${version}.data` : join(version, 'current'));
    await assert.rejects(read(root), /damaged|ENOTDIR/);
    assert.equal(await write(root, 'second'), undefined);
  }
});

test("other programs' files are left alone, and block no write", async (t) => {
  const root = testDirectory(t);
  const first = (await write(root, 'first'))!;
  const foreign = [join(root, 'record', '.DS_Store'), join(root, 'record', first, '.DS_Store')];
  for (const path of foreign) writeFileSync(path, '');
  const version = await write(root, 'third', await write(root, 'second', first));
  assert.deepEqual(await read(root), { text: 'third', version });
  assert.equal(await write(root, 'stale', first), undefined);
  assert.equal(await write(root, 'invalid', '../record'), undefined);
  assert.ok(foreign.every(existsSync));
});

test('a writer that crashes or stalls at any point blocks nobody, and cannot undo later writes', async (t) => {
  const hook = interceptFiles(t);
  for (const step of ['create', 'replace']) {
    const seen = new Set<string | undefined>();
    for (let point = 0; ; point++) {
      const root = testDirectory(t);
      const first = step === 'create' ? undefined : await write(root, 'first');
      const resume = await holdAt(hook, point, () => write(root, 'stalled', first));
      if (resume === undefined) break;
      const found = await read(root);
      seen.add(found?.text);
      const version = await write(root, 'third', await write(root, 'second', found?.version));
      assert.deepEqual(readdirSync(join(root, 'record')).sort(), [version, `${version}.data`]);
      const outcome = await outcomeOf(resume());
      if (found?.text !== 'stalled') assert.equal(outcome, undefined, `${step} at point ${point}`);
      assert.deepEqual(await read(root), { text: 'third', version });
      assert.deepEqual(readdirSync(root, { recursive: true }).length, 4);
    }
    assert.deepEqual([...seen], [step === 'create' ? undefined : 'first', 'stalled']);
  }
});

test("a writer's cleanup spares the write that follows it", async (t) => {
  const hook = interceptFiles(t);
  const root = testDirectory(t);
  const first = await write(root, 'first');
  const finishSecond = await holdAt(hook, BEFORE_RENAME + 1, () => write(root, 'second', first));
  const second = await read(root);
  assert.equal(second?.text, 'second');
  const finishThird = await holdAt(hook, BEFORE_RENAME, () => write(root, 'third', second.version));
  assert.equal(await finishSecond?.(), second.version);
  const version = await finishThird?.();
  assert.deepEqual(await read(root), { text: 'third', version });
});

test('a read that a write overtakes starts over, and never finds the object missing', async (t) => {
  const hook = interceptFiles(t);
  const seen = new Set<string | undefined>();
  for (const writerPoint of [0, BEFORE_RENAME]) {
    for (let point = 0; ; point++) {
      const root = testDirectory(t);
      const first = await write(root, 'first');
      const finishWrite = await holdAt(hook, writerPoint, () => write(root, 'second', first));
      const finishRead = await holdAt(hook, point, () => read(root));
      await finishWrite?.();
      if (finishRead === undefined) break;
      seen.add((await finishRead())?.text);
    }
  }
  assert.deepEqual([...seen], ['second'], 'the old data is gone by the time that the read continues');
});

test('only one writer succeeds where a rename follows an open handle, as on SMB', async (t) => {
  const hook = interceptFiles(t);
  const winners = new Set<string | undefined>();
  for (let point = 0; ; point++) {
    const root = testDirectory(t);
    const first = await write(root, 'first');
    // The rival has opened the pointer, and will rename it from wherever it is by then.
    const finishRival = await new Promise<() => Promise<string | undefined>>((resolve) => {
      hook.intercept = async (operation, [, target], run) => {
        if (operation !== 'rename') return run();
        await new Promise<void>((resume) =>
          resolve(() => {
            resume();
            return rival;
          }),
        );
        const pointer = readdirSync(root, { recursive: true, encoding: 'utf8' }).find(
          (path) => basename(path) === 'current',
        );
        return renameSync(join(root, pointer!), String(target));
      };
      const rival = outcomeOf(write(root, 'rival', first));
    });
    const finish = await holdAt(hook, point, () => outcomeOf(write(root, 'second', first)));
    if (finish === undefined) break;
    const outcomes = [await finishRival(), await finish()];
    const found = await read(root);
    assert.deepEqual(outcomes.filter(Boolean), [found?.version], `at point ${point}`);
    winners.add(found?.text);
  }
  assert.deepEqual([...winners], ['rival', 'second']);
});

test('a rename that was applied but reported as failed, as on NFS, has an unknown outcome and loses nothing', async (t) => {
  const hook = interceptFiles(t);
  const root = testDirectory(t);
  const first = await write(root, 'first');
  hook.intercept = (operation, _args, run) => (operation === 'rename' ? run().then(run) : run());
  await assert.rejects(write(root, 'second', first));
  assert.equal((await read(root))?.text, 'second');
});

test('data is synced before the pointer names it, and a write fails if any sync does', async (t) => {
  const hook = interceptFiles(t);
  const root = testDirectory(t);
  const steps: string[] = [];
  hook.intercept = (operation, [path, , options], run) => {
    const name =
      relative(root, String(path))
        .replace(/-[0-9a-f]+/g, '')
        .replaceAll('\\', '/') || '.';
    if (['sync', 'rename'].includes(operation) || (options as { flush?: boolean })?.flush)
      steps.push(`${operation} ${name}`);
    return run();
  };
  await write(root, 'second', await write(root, 'first'));
  assert.deepEqual(steps, [
    ...['writeFile _1/1.data', 'sync _1', 'writeFile _1/1/current', 'sync _1/1', 'rename _1', 'sync .'],
    ...[
      'writeFile record/2.data',
      'sync record',
      'rename record/1/current',
      'sync record/2',
      'sync record',
      'sync .',
    ],
  ]);
  for (let failing = 1; failing <= 4; failing++) {
    let syncs = 0;
    hook.intercept = (operation, _args, run) =>
      operation === 'sync' && ++syncs === failing ? Promise.reject(new Error('EIO')) : run();
    await assert.rejects(write(root, `failed ${failing}`, (await read(root))?.version), /EIO/);
  }
});

test('while the file system hangs, further calls fail at once and start no operation', async (t) => {
  const hook = interceptFiles(t);
  const root = join(testDirectory(t), 'mount');
  mkdirSync(root);
  const store = open(root);
  const resume = await holdAt(hook, 0, () => store.read('record'));
  hook.intercept = () => assert.fail('an operation started');
  await assert.rejects(store.read('record'), /an earlier operation has not finished/);
  await assert.rejects(store.write('record', Buffer.from('first'), undefined), /has not finished/);
  hook.intercept = undefined;
  await resume?.();
  assert.ok(await store.write('record', Buffer.from('first'), undefined));
});

test('a FUSE or NFS mount without hard links, such as a mounted bucket, is refused', {
  skip: process.platform !== 'linux' && 'only Linux names the type of a file system',
}, async (t) => {
  const [FUSE, NFS, SMB] = [0x65735546, 0x6969, 0xfe534d42];
  const mount = { type: 0, linkError: '' };
  const { link } = files;
  interceptFiles(t);
  t.mock.method(files, 'statfs', async () => mount);
  const links = t.mock.method(files, 'link', (from: string, to: string) =>
    mount.linkError
      ? Promise.reject(Object.assign(new Error('failed'), { code: mount.linkError }))
      : link(from, to),
  );
  syncBuiltinESMExports();
  const root = testDirectory(t);
  const store = open(root);
  // The member may start before the bucket is mounted.
  assert.equal(await store.read('record'), undefined);
  for (const [type, linkError, expected] of [
    [FUSE, 'ENOTSUP', /mounted bucket.*s3:\/\//],
    [FUSE, 'EPERM', /mounted bucket/],
    [NFS, 'ENOSYS', /mounted bucket/],
    [FUSE, 'EIO', /: failed$/],
  ] as const) {
    Object.assign(mount, { type, linkError });
    await assert.rejects(store.read('record'), expected);
    await assert.rejects(store.write('record', Buffer.from('first'), undefined), expected);
    assert.deepEqual(readdirSync(root), []);
  }
  Object.assign(mount, { type: SMB, linkError: 'ENOTSUP' });
  const first = await store.write('record', Buffer.from('first'), undefined);
  Object.assign(mount, { type: FUSE, linkError: '' });
  links.mock.resetCalls();
  const version = await store.write('record', Buffer.from('second'), first);
  assert.deepEqual(await textOf(store, 'record'), { text: 'second', version });
  assert.deepEqual([links.mock.callCount(), readdirSync(root)], [1, ['record']]);
});

test('an object is shared only with those who may write to the directory', {
  skip: process.platform === 'win32' && 'Windows has no modes',
}, async (t) => {
  const umask = process.umask(0o077);
  t.after(() => process.umask(umask));
  for (const [rootMode, expected] of [
    [0o755, ['700', '700', '600']],
    [0o775, ['770', '770', '640']],
    [0o1777, ['777', '777', '644']],
  ] as const) {
    const root = testDirectory(t);
    chmodSync(root, rootMode);
    let version: string | undefined;
    for (const text of ['first', 'second']) {
      version = await write(root, text, version);
      const modes = ['', `${version}`, `${version}.data`].map(
        (name) => statSync(join(root, 'record', name)).mode,
      );
      assert.deepEqual(
        modes.map((mode) => (mode & 0o1777).toString(8)),
        expected,
      );
    }
  }
});
