import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { type RunningMember, startMember } from './start-member.ts';

const directory = testDirectory({ after });

test('selfHeal founds, grows, and replaces a member that has lost its WAL', async (t) => {
  const options = { selfHeal: true, clientPort: 0, flags: { 'strict-reconfig-check': false } };
  await using first = await startMember({ ...options, name: 'a', dataDir: join(directory, 'a') });
  await first.client.put('key', 'value');
  const initialCluster = { a: first.peerUrls[0]! };
  const walDir = join(directory, 'wal');
  const start = async (name: string, more = {}): Promise<RunningMember> => {
    const flags = { ...options.flags, ...more };
    const member = await startMember({
      ...options,
      name,
      dataDir: join(directory, name),
      initialCluster,
      flags,
    });
    t.after(() => member.stop());
    return member;
  };
  const [, third] = await Promise.all([start('b'), start('c', { 'wal-dir': walDir })]);
  await third.stop();
  rmSync(walDir, { recursive: true });
  // It also gets another peer port, so its former identity is found by name.
  const healed = await start('c', { 'wal-dir': walDir });
  assert.equal(await healed.client.get('key'), 'value');
  assert.match(String(readdirSync(healed.dataDir)), /^member,member\.set-aside-\d{8}T\d{6}Z$/);

  const members = `${first.endpoints[0]}/v2/members`;
  const list = ((await (await fetch(members)).json()) as { members: { id: string; name: string }[] }).members;
  assert.deepEqual(list.map(({ name }) => name).sort(), ['a', 'b', 'c']);
  await fetch(`${members}/${list.find(({ name }) => name === 'c')!.id}`, { method: 'DELETE' });
  await assert.rejects(healed.stopped, /permanently removed/);
});

test('a signal ends the wait for the other founders', async () => {
  const initialCluster = { b: 'unix://absent:1' };
  const signal = AbortSignal.timeout(100);
  const start = startMember({
    selfHeal: true,
    clientPort: 0,
    dataDir: join(directory, 'x'),
    initialCluster,
    signal,
  });
  await assert.rejects(start, { name: 'TimeoutError' });
});
