import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TaskThread } from './task-thread.ts';

type Tasks = { echo(memory: ArrayBuffer): ArrayBuffer; fail(): void; hang(): void; crash(): void };

const source = `
  import { emitTaskEvent, serveTasks } from ${JSON.stringify(new URL('./task-thread.js', import.meta.url))};
  serveTasks({
    echo(memory) { emitTaskEvent(memory.byteLength); return memory; },
    fail() { throw Object.assign(new Error('no room'), { code: 'ENOSPC', retry() {} }); },
    hang: () => new Promise(() => {}),
    crash: () => new Promise(() => setImmediate(() => { throw new Error('crashed'); })),
  });`;
const start = () =>
  new TaskThread<Tasks, number>('test', new URL(`data:text/javascript,${encodeURIComponent(source)}`));

test('each call gets its own result or error, and closing rejects the rest', async () => {
  const thread = start();
  const events: number[] = [];
  thread.onEvent = (event) => events.push(event);
  const hanging = assert.rejects(thread.call('hang', []), /the test thread is closed/);
  await assert.rejects(thread.call('fail', []), { message: 'no room', code: 'ENOSPC' });
  const memory = new ArrayBuffer(8);
  assert.equal((await thread.call('echo', [memory], [memory])).byteLength, 8);
  assert.deepEqual([memory.byteLength, events], [0, [8]]);
  await thread.close();
  await hanging;
});

test('a crash rejects current and later calls', async () => {
  const thread = start();
  await assert.rejects(thread.call('crash', []), /crashed/);
  await assert.rejects(thread.call('hang', []), /crashed/);
  assert.equal(thread.isRunning, false);
  await thread.close();
});
