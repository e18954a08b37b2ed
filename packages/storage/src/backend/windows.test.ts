// The choices that the store makes for Windows. They follow from LMDB's source, and are checked here on any system.
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { isDiskFull } from './disk-full.ts';
import { LmdbEnvironment } from './lmdb-environment.ts';

function on<T>(value: NodeJS.Platform, action: () => T): T {
  const { platform } = process;
  Object.defineProperty(process, 'platform', { value });
  try {
    return action();
  } finally {
    Object.defineProperty(process, 'platform', { value: platform });
  }
}

test("Win32's codes mean a full disk only on Windows", () => {
  const recognized = () => [32, 39, 112, 1295].filter((code) => isDiskFull({ code }, tmpdir()));
  assert.deepEqual([on('win32', recognized), on('linux', recognized)], [[39, 112, 1295], []]);
});

test('on Windows every commit persists its meta page', async (t) => {
  const directory = testDirectory(t);
  // The first round loads this system's addon.
  for (const platform of [process.platform, 'win32'] as const) {
    const { root } = on(platform, () => new LmdbEnvironment(directory, 2 ** 20));
    await root.close();
    assert.equal(Reflect.get(root, 'noMetaSync'), platform !== 'win32');
  }
});
