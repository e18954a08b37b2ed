import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';

const skip = process.platform === 'win32' && 'Windows does not delete a working directory';
const moduleUrl = (name: string) => JSON.stringify(new URL(`./${name}.js`, import.meta.url));

const startWorker = (source: string) => `
  import { ManagedWorker } from ${moduleUrl('thread-parking')};
  new ManagedWorker(new URL(${JSON.stringify(`data:text/javascript,${encodeURIComponent(source)}`)}), {});`;

/** Deletes a command's working directory after its last check, as if that happened while a thread starts. */
function runAfterDeletion(settings: string, source: string) {
  const script = `
    import { rmdirSync } from 'node:fs';
    import { tolerateDeletedDirectory } from ${moduleUrl('working-directory')};
    tolerateDeletedDirectory(${JSON.stringify(settings)});
    rmdirSync(process.cwd());
    ${source}`;
  const cwd = testDirectory();
  return spawnSync(process.execPath, ['--input-type=module', '-e', script], { cwd, encoding: 'utf8' });
}

test('a thread and its own thread survive the deletion of the working directory', { skip }, () => {
  const { status, stdout, stderr } = runAfterDeletion(
    '/var/lib/etcd',
    startWorker(startWorker("import { writeSync } from 'node:fs'; writeSync(1, 'started');")),
  );
  assert.deepEqual([status, stdout], [0, 'started'], stderr);
});

test('a thread reports the deleted directory if a path leads through its parent', { skip }, () => {
  const { status, stderr } = runAfterDeletion('../data', startWorker(''));
  assert.equal(status, 1);
  assert.match(stderr, /uv_cwd/);
});
