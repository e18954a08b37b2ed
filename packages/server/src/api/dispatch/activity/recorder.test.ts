import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Clock, prefixRangeEnd, seededRandom, systemClock } from '@quorate/base';
import { maxNameBytes } from '../../../member/admission/caller-names.ts';
import type { KeyRange } from '../completion.ts';
import { maxRowsPerPeriod, maxSlowestRequests, samplesPerSecond } from './limits.ts';
import { parentOfPrefix, prefixOfRange } from './prefix.ts';
import { ActivityRecorder, type Tables } from './recorder.ts';

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

test('keys and ranges are grouped by a prefix that an operator would recognize', () => {
  for (const [key, prefix] of [
    ['/registry/pods/default/nginx-5d', '/registry/pods/default/'],
    ['/registry/minions/node1', '/registry/minions/'],
    ['/registry/cilium.io/endpoints/kube-system/dns', '/registry/cilium.io/endpoints/kube-system/'],
    ['a/b/c/d/e/f/g/h', 'a/b/c/d/e/f/'],
    ['user:17:name', 'user:17:'],
    ['session-8f3a', 'session-'],
    ['/key00017', '/key'],
    ['gr\xc3\xbcn7', 'gr\xc3\xbcn'],
    ['\x00\x01\xff', '\x00'],
    ['x'.repeat(1e6), 'x'.repeat(maxNameBytes)],
  ] as const)
    assert.equal(prefixOfRange({ key: bytes(key) }), prefix);
  const pods = prefixRangeEnd(bytes('/registry/pods/'));
  assert.equal(prefixOfRange({ key: bytes('/registry/pods/'), rangeEnd: pods }), '/registry/pods/');
  // A later page of the same list.
  assert.equal(prefixOfRange({ key: bytes('/registry/pods/ns/p\0'), rangeEnd: pods }), '/registry/pods/');
  assert.equal(prefixOfRange({ key: bytes('\0'), rangeEnd: bytes('\0') }), '');
  assert.deepEqual(['/a/b/', '/jobs/', '/job17/', 'user:17:', 'session-', '/'].map(parentOfPrefix), [
    '/a/',
    '',
    '/job',
    'user:',
    '',
    '',
  ]);
});

function setUp() {
  const time = { nowMs: 0, described: 0 };
  const clock: Clock = { ...systemClock, nowMs: () => time.nowMs };
  const recorder = new ActivityRecorder({ clock, random: seededRandom(1) });
  const send = (
    keys: string[],
    { user = 'ann', bytesIn = 10, durationMs = 0, isRanked = true } = {},
  ): void => {
    const ranges: KeyRange[] = keys.map((key) => ({ key }));
    const peer = { remoteAddress: '10.0.0.1', remotePort: 1, encrypted: false, tlsCommonName: undefined };
    const caller = { peer, identity: { username: user, authRevision: 1, proof: 'password' } } as const;
    recorder.request({
      startedMs: time.nowMs - durationMs,
      weight: recorder.weigh(),
      bytesIn,
      bytesOut: 0,
      keysScanned: 0,
      isRanked,
      isUnary: true,
      describe() {
        time.described++;
        return { api: 'v3', method: 'Put', caller, ranges, category: 'write', keysScanned: 0, error: '' };
      },
    });
  };
  const total = (table: keyof Tables, name: string, measure = 0): number =>
    recorder
      .window()
      .periods.reduce((sum, { tables }) => sum + (tables[table].rows.get(`3${name}`)?.[measure] ?? 0), 0);
  return { time, recorder, send, total };
}

test('distinct keys and users take fixed memory, and show as the prefix above them', () => {
  const { time, recorder, send, total } = setUp();
  for (let at = 0; at < 8000; at++) {
    time.nowMs += 1500 / samplesPerSecond;
    send([`/users/${at}/profile/photo`], { user: `${at}`.padEnd(1000, 'x') });
    if (at % 20 === 0) send(['/config/flag']);
  }
  for (const { tables, isSampled } of recorder.window().periods) {
    assert.equal(isSampled, false);
    for (const { rows } of Object.values(tables)) {
      assert.ok(rows.size <= maxRowsPerPeriod);
      for (const name of rows.keys()) assert.ok(name.length <= maxNameBytes + 1);
    }
  }
  assert.ok(total('prefixes', '/config/') > 390 && total('users', 'ann') > 390);
  // The newest rows of each period have not been merged yet.
  assert.ok(total('prefixes', '/users/') > 8000 - recorder.window().periods.length * maxRowsPerPeriod);
  assert.equal(total('methods', 'Put'), 8400);
});

test('under load a sample gives the counts, and no large or slow request is missed', () => {
  const { time, recorder, send, total } = setUp();
  for (let at = 0; at < 500_000; at++) {
    time.nowMs += 0.02;
    send([at % 2 === 0 ? '/even/k' : '/odd/k']);
    if (at % 100_000 === 99_999) send(['/large/k'], { bytesIn: 1e6 });
  }
  send(['/slow/k'], { durationMs: 900 });
  assert.ok(time.described < 20 * samplesPerSecond, `${time.described} recorded`);
  for (const prefix of ['/even/', '/odd/'])
    assert.ok(Math.abs(total('prefixes', prefix) / 250_000 - 1) < 0.1);
  assert.equal(total('prefixes', '/large/', 3), 5e6);
  assert.ok(recorder.window().periods.some(({ slowest }) => slowest[0]?.key === '/slow/k'));
  time.nowMs += 2000;
  for (let at = 0; at < 50; at++) send(['/quiet/k']);
  assert.equal(total('prefixes', '/quiet/'), 50);
});

test('a txn counts for each of its prefixes, which share its bytes', () => {
  const { send, total } = setUp();
  send(['/a/1', '/a/2', '/b/1'], { bytesIn: 100 });
  assert.deepEqual([total('prefixes', '/a/'), total('prefixes', '/b/'), total('users', 'ann')], [1, 1, 1]);
  assert.deepEqual([total('prefixes', '/a/', 3), total('users', 'ann', 3)], [50, 100]);
});

test('requests are kept for a minute, the slowest without those that wait by design', () => {
  const { time, recorder, send, total } = setUp();
  time.nowMs = 9999;
  for (let durationMs = 0; durationMs < 100; durationMs++) send(['/a/k'], { durationMs });
  send(['/lock/k'], { durationMs: 5000, isRanked: false });
  time.nowMs += 60_000;
  const { periods, lengthMs } = recorder.window();
  assert.deepEqual(
    [periods[0]?.slowest.length, periods[0]?.slowest[0]?.durationMs],
    [maxSlowestRequests, 99],
  );
  assert.deepEqual([total('prefixes', '/a/'), lengthMs], [100, 69_999]);
  time.nowMs += 1;
  assert.deepEqual([total('prefixes', '/a/'), recorder.window().lengthMs], [0, 60_000]);
});

test('under load, a start time is shared within a turn, but not past the end of a request', async () => {
  const { recorder, time, send } = setUp();
  const startAt = (nowMs: number): number => {
    time.nowMs = nowMs;
    return recorder.startMs();
  };
  assert.deepEqual([startAt(1), startAt(2)], [1, 2]);
  for (let count = 0; count < 3 * samplesPerSecond; count++) send(['k']);
  assert.deepEqual([startAt(3), startAt(4)], [3, 3]);
  send(['k']);
  assert.equal(startAt(5), 4);
  await new Promise(setImmediate);
  assert.equal(startAt(6), 6);
});
