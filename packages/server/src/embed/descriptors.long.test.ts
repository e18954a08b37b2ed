import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePort, testDirectory, until } from '@quorate/base/testing';
import type { StartOptions } from './member-settings.ts';
import { startMember } from './start-member.ts';

const ROUNDS = Number(process.env['TEST_ROUNDS'] ?? 1);
const skip = process.platform !== 'linux' && 'needs /proc';
const descriptors = (): number => readdirSync('/proc/self/fd').length;

for (const thread of [false, true]) {
  test(`starts and stops leave no file descriptor open, with thread: ${thread}`, { skip }, async (t) => {
    const directory = testDirectory();
    const occupant = createServer().listen(0, '127.0.0.1');
    t.after(() => {
      occupant.close();
      rmSync(directory, { recursive: true, force: true });
    });
    await once(occupant, 'listening');
    const { port } = occupant.address() as AddressInfo;
    const start = (name: string, options?: Partial<StartOptions>) =>
      startMember({
        name,
        dataDir: join(directory, name),
        clientPort: 0,
        thread,
        flags: { 'unsafe-no-fsync': true },
        ...options,
      });
    const damage = async (name: string, path: string): Promise<void> => {
      await (await start(name, { thread: false })).stop();
      const folder = join(directory, name, 'member', path);
      for (const file of readdirSync(folder, { withFileTypes: true }))
        if (file.isFile()) writeFileSync(join(folder, file.name), Buffer.alloc(65_536, 7));
    };
    await damage('wal', 'wal');
    await damage('snap', 'snap/db.lmdb');
    const initialCluster = {
      a: `http://127.0.0.1:${await freePort()}`,
      b: `http://127.0.0.1:${await freePort()}`,
    };
    const cycles: Record<string, () => Promise<unknown>> = {
      'a member that serves, and a second one in its directory': async () => {
        await using member = await start('used');
        await member.client.withLock('lock', () => member.client.liveMap());
        await assert.rejects(start('used'), /lock|in use/);
      },
      'a client port in use': () =>
        assert.rejects(start('used', { clientPort: port, peerPort: 0 }), /in use/),
      'a peer port in use': () => assert.rejects(start('used', { peerPort: port }), /in use/),
      'a missing certificate': () =>
        assert.rejects(start('used', { clientTls: { certFile: 'absent', keyFile: 'absent' } }), /absent/),
      'a damaged log': () => assert.rejects(start('wal').then(({ stop }) => stop())),
      'a damaged store': () => assert.rejects(start('snap').then(({ stop }) => stop())),
      'a canceled wait for a quorum': () =>
        assert.rejects(start('a', { initialCluster, signal: AbortSignal.timeout(700) }), {
          name: 'TimeoutError',
        }),
    };
    // Node.js opens some descriptors on first use, and keeps them.
    await (await start('used')).stop();
    // A thread loads the whole server on each start, so a single round has only its first cases.
    for (const [name, cycle] of Object.entries(cycles).slice(0, thread && ROUNDS === 1 ? 2 : undefined)) {
      await t.test(name, async () => {
        const before = descriptors();
        for (let round = 0; round < ROUNDS; round++) await cycle();
        await until(() => descriptors() <= before, 10_000).catch(() =>
          assert.fail(`${descriptors() - before} more after ${ROUNDS} rounds`),
        );
      });
    }
  });
}
