// `application.js CHECKOUT HABIT` embeds a member from that checkout's bundle in the working directory, takes up the habit, and prints
// the outcome of each of the member's activities as a line of JSON.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Worker } from 'node:worker_threads';
import type { RunningMember } from '@quorate/server';
import { HABITS, type Habit } from './habits.ts';

/** Longer than the interval of the member's checks. */
const IDLE_MS = 2200;
const VALUE = 'v'.repeat(1_000_000);
const COLD_KEYS = 24;

// A habit may replace these.
const { fsyncSync, openSync, readdirSync } = fs;
const { setTimeout } = globalThis;
const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

const [checkout = '', name = ''] = process.argv.slice(2);
const habit = HABITS[name] as Habit;
const threads: Worker[] = [];
process.on('worker', (worker) => threads.push(worker));
const log: string[] = [];
const note = (message: string): number => log.push(message);
const count = (text: string): number => log.filter((message) => message.includes(text)).length;

habit.beforeImport?.();
const { startMember } = await import(pathToFileURL(resolve(checkout, 'dist/server.js')).href);
habit.beforeStart?.();
const logger = { debug: note, info: note, warn: note, error: note };
const member: RunningMember = await startMember({ dataDir: 'data', clientPort: 0, logger, ...habit.options });
const { client } = member;
for (let key = 0; key < COLD_KEYS; key++) await client.put(`cold/${key}`, VALUE);
const walDir = `/proc/self/fd/${openSync(String(habit.options?.flags?.['wal-dir'] ?? 'data/member/wal'), 'r')}`;
const store = openSync('data/member/snap/db.lmdb/data.mdb', 'r');

const ACTIVITIES: Record<string, () => Promise<unknown>> = {
  async idling() {
    await sleep(IDLE_MS);
    assert.equal(count('cannot check'), 0);
    assert.equal(count('were deleted') > 0, habit.refuses !== undefined, 'the files count as deleted');
  },
  async writing() {
    await client.put('key', 'value');
    assert.equal(await client.get('key'), 'value');
  },
  async 'a new WAL segment'() {
    do await client.put('key', VALUE);
    while (readdirSync(walDir).filter((file) => file.endsWith('.wal')).length < 2);
    await client.put('key', 'in the new segment');
  },
  async 'a cold read'() {
    fsyncSync(store);
    assert.equal(spawnSync('dd', ['iflag=nocache', 'count=0'], { stdio: [store] }).status, 0);
    for (let key = 0; key < COLD_KEYS; key++)
      assert.ok((await client.get(`cold/${(key * 7) % COLD_KEYS}`)) === VALUE);
  },
  async 'a defragmentation'() {
    await client.maintenance.defragment(client.endpoints[0] as string);
    // A stop would wait for the snapshot that the large writes have caused.
    while (count('snapshot is due') > count('saved snapshot')) await sleep(10);
  },
  async stopping() {
    await member.stop();
    assert.equal(threads.filter(({ threadId }) => threadId !== -1).length, 0, 'a thread is left');
    await member.stopped;
  },
};

let endHabit = habit.begin?.(member);
for (const [activity, run] of Object.entries(ACTIVITIES)) {
  const outcome = run().then(() => 'works', String);
  const isDelayed = habit.delays?.includes(activity) === true;
  if (isDelayed) await sleep(100).then(endHabit);
  console.log(JSON.stringify([activity, await outcome]));
  if (isDelayed) endHabit = habit.begin?.(member);
}
await endHabit?.();
