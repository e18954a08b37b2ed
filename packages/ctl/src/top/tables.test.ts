import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readActivity } from '@quorate/admin';
import { activityTables, linesOf } from './tables.ts';

const KEY = '/registry/pods/web';
const owner = { user: 'apiserver', client: '192.168.10.20:48868' };
const empty = readActivity({}, '');
const member = 'https://192.168.10.11:2379';
const sizes = { bytesIn: 1, bytesOut: 1, keysScanned: 1 };
const activity = {
  ...empty,
  windowSeconds: 60,
  prefixes: [{ ...empty.total, name: `${KEY}/default/`, requests: 1 }],
  slowest: [
    {
      ...owner,
      ...sizes,
      member,
      api: 'v3',
      method: 'KV/Put',
      range: KEY,
      durationMs: 9,
      ageMs: 9,
      error: '',
    },
  ],
  watchers: [{ ...owner, member, api: 'v3', range: KEY, count: 1, lag: 7, bufferedBytes: 1 }],
} as const;
const tables = activityTables(activity, 'requests').filter(({ rows }) => rows.length > 0);

test('a terminal of 80 columns shows the keys and their clients, and a wide one shows every column', () => {
  const [prefix, ...others] = tables.map((table) => linesOf(table, 1, 80)[1]!.slice(0, 80));
  assert.ok(prefix?.endsWith(`${KEY}/default/`), prefix);
  assert.equal(others.length, 2);
  for (const line of others) assert.ok(line.includes(owner.client) && line.endsWith(KEY), line);
  for (const table of tables) assert.deepEqual(linesOf(table, 1, 200)[0]?.trim().split(/ +/), table.header);
});

test('one request in a minute does not read as none', () => {
  assert.deepEqual(tables[0]?.rows[0]?.slice(0, 2), ['<0.1', '0']);
});

test('a held-back connection shows its mean wait, and its name cannot control the terminal', () => {
  const source = { user: btoa('job\x1b'), client: owner.client };
  const held_back = [
    { source, queue: 'writes', queued: '30', waiting: '10', waited_us: '4000000', refused: '2' },
  ];
  const row = activityTables(readActivity({ held_back }, 'm1'), 'requests').at(-1)?.rows[0];
  assert.deepEqual(row, ['30', '10', '200 ms', '2', 'writes', 'm1', owner.client, 'job\\x1b']);
});
