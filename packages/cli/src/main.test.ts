import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { testDirectory } from '@quorate/base/testing';

test('why a start failed stands in the log, wherever that is, and on stderr', (t) => {
  const directory = testDirectory(t);
  const log = join(directory, 'etcd.log');
  // A member of Go etcd's, whose store has not been taken over.
  const snapDir = join(directory, 'data', 'member', 'snap');
  mkdirSync(snapDir, { recursive: true });
  writeFileSync(join(snapDir, 'db'), 'no database');
  const { status, stderr } = spawnSync(
    process.execPath,
    [
      fileURLToPath(new URL('./main.js', import.meta.url)),
      ...['--data-dir', join(directory, 'data'), '--log-outputs', log],
      ...['--listen-peer-urls', 'http://127.0.0.1:0', '--listen-client-urls', 'http://127.0.0.1:0'],
      ...['--advertise-client-urls', 'http://127.0.0.1:1'],
    ],
    { encoding: 'utf8' },
  );
  assert.equal(status, 1);
  const lines = readFileSync(log, 'utf8').trimEnd().split('\n');
  const { level, msg } = JSON.parse(lines.at(-1) as string) as { level: string; msg: string };
  assert.equal(level, 'fatal');
  assert.match(msg, /Go etcd database/);
  assert.ok(stderr.endsWith(`${msg}\n`), stderr);
});
