import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { FatalError } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { hasReason } from '@quorate/client';
import { startMember } from './start-member.ts';

const directory = testDirectory({ after });

test('a full member names the compaction option, and recovers with it', async () => {
  const options = { dataDir: join(directory, 'full'), clientPort: 0, quotaBackendBytes: 2 ** 21 };
  await using member = await startMember(options);
  const fill = async (): Promise<void> => {
    for (let count = 0; count < 100; count++) await member.client.put('a', 'x'.repeat(100_000));
  };
  await assert.rejects(
    fill(),
    (error) => hasReason(error, 'noSpace') && /space exceeded .*"compaction"/.test(String(error)),
  );
  await member.stop();
  await using compacting = await startMember({ ...options, compaction: 'space' });
  while ((await compacting.client.maintenance.alarmList()).alarms.length > 0) await delay(50);
  await compacting.client.put('a', 'fits');
});

test('a member in a thread serves while the application is blocked, and reports like one that is not', async () => {
  const options = { dataDir: join(directory, 'thread'), clientPort: 0, thread: true };
  const lines: string[] = [];
  const log = (text: string): number => lines.push(text);
  await using member = await startMember({
    ...options,
    logger: { debug: log, info: log, warn: log, error: log },
  });
  const put = `fetch('${member.endpoints[0]}/v3/kv/put', { method: 'POST', body: '{"key":"YQ==","value":"MQ=="}' })`;
  execFileSync(process.execPath, ['-e', put], { timeout: 30_000 });
  assert.deepEqual([member.isLeader, lines.includes('starting an etcd server')], [true, true]);
  await assert.rejects(
    startMember(options),
    (error) => error instanceof FatalError && /lock|in use/.test(error.message),
  );
  await member.stop();
  await member.stopped;
  await using again = await startMember(options);
  assert.equal(await again.client.get('a'), '1');
});
