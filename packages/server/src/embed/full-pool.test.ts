// An embedded member shares libuv's thread pool with its application.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fillThreadPool, needsUnix, testDirectory, until } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { startMember } from './start-member.ts';

const WRITES = 20;

test(
  'a member with an audit log acknowledges writes while the thread pool is full',
  needsUnix('a named pipe'),
  async (t) => {
    const directory = testDirectory(t);
    const path = join(directory, 'audit.log');
    await using member = await startMember({
      dataDir: join(directory, 'data'),
      clientPort: 0,
      flags: { 'audit-log': path, 'audit-log-level': 'writes' },
    });
    // Only the sync thread finishes a write within the call, and it takes a moment to start.
    const probe = nodeDisk.open(join(directory, 'probe'), 'replace');
    const write = { bytes: Buffer.alloc(1), position: 0, sync: false };
    while (
      await new Promise((resolve) => probe.writeWithin(write, 1000, () => resolve(true)) && resolve(false))
    );
    probe.close();
    const freePool = fillThreadPool(directory);
    try {
      let acknowledged = 0;
      for (let at = 0; at < WRITES; at++)
        void member.client.kv.put(`key-${at}`, '').then(() => acknowledged++);
      await until(() => acknowledged === WRITES);
      assert.equal(readFileSync(path, 'utf8').match(/key-\d+/g)?.length, WRITES);
    } finally {
      await freePool();
    }
  },
);
