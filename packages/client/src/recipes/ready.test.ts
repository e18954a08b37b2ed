import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Keyspace } from '../keyspace.ts';
import { refusal, setUp } from '../testing/memory-cluster.ts';

const moduleUrl = (path: string): string => JSON.stringify(new URL(path, import.meta.url));

/** Each program has a `task` whose registration is refused, and these are the rejections that it leaves unhandled. */
const PROGRAMS: Readonly<Record<string, number>> = {
  'try { await task.ready; } catch {}': 0,
  'task.ready.catch(() => {})': 0,
  'await Promise.allSettled([task.ready])': 0,
  'task.done.catch(() => {})': 0,
  '({ ...task }).done.catch(() => {})': 0,
  '': 1,
  'const { ready } = task': 1,
  'task.ready.then(() => {})': 1,
  'cluster.intercept = (_, apply) => apply(); await task.ready; refuse(); cluster.write("k")': 1,
};

test('an error that is caught from ready or from done is handled, and any other is not', async () => {
  const script = `
    const { setUp, refusal } = await import(${moduleUrl('../testing/memory-cluster.js')});
    const { Keyspace } = await import(${moduleUrl('../keyspace.js')});
    const { cluster, scope, onError } = setUp({ after() {} });
    const refuse = () => cluster.fail(/grant/, refusal('permissionDenied'));
    const counts = [];
    process.on('unhandledRejection', () => counts[counts.length - 1]++);
    for (const program of [${Object.keys(PROGRAMS).map((program) => `async (task) => { ${program} }`)}]) {
      counts.push(0);
      refuse();
      await program(new Keyspace(scope).keepRegistered('k', '', { onError }));
      await cluster.pass(1000);
    }
    console.log(JSON.stringify(counts));`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script]);
  assert.deepEqual(JSON.parse(stdout), Object.values(PROGRAMS));
});

test('an error is reported even if the race that awaited ready has already settled', async (t) => {
  const { cluster, scope, onError, reports } = setUp(t);
  cluster.fail(/grant/, refusal('permissionDenied'));
  for (const options of [{}, { onError }]) {
    const task = new Keyspace(scope).keepRegistered('k', '', options);
    await Promise.race([task.ready, 'the time limit']);
    await cluster.pass(1000);
    await assert.rejects(task.done, { reason: 'permissionDenied' });
  }
  assert.match(cluster.warnings.join('\n'), /^keepRegistered\("k"\) has stopped: .*permission denied$/);
  assert.match(reports(), /^.*permission denied$/);
});
