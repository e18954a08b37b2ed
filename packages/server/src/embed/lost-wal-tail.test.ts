import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '@quorate/base/testing';
import { silentLogger } from '../contracts/logger.ts';
import { startMember } from './start-member.ts';

test('a sole member whose WAL has lost its tail starts from its store, and again afterwards', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'quorate-tail-'));
  t.after(() => rmSync(dataDir, { recursive: true }));
  const [wal, earlier] = [join(dataDir, 'member', 'wal'), join(dataDir, 'earlier')];
  const isInDoubt = (): boolean => existsSync(join(dataDir, 'member', 'catch-up'));
  /** For each start from the store, whether the truncation had been recorded. */
  const repairs: boolean[] = [];
  const warn = (message: string) => message.includes('starting from the store') && repairs.push(isInDoubt());
  const logger = { ...silentLogger, warn };
  const start = async () => {
    const member = await startMember({ dataDir, clientPort: 0, logger });
    t.after(() => member.stop());
    return member;
  };
  const segment = (): string => join(wal, readdirSync(wal).find((name) => name.endsWith('.wal'))!);

  let member = await start();
  await fetch(`${member.endpoints[0]}/v2/keys/kept?value=v2`, { method: 'PUT' });
  await member.client.put('torn', 'x'.repeat(100));
  cpSync(segment(), earlier);
  await member.client.put('late', 'in the store');
  await member.stop();
  cpSync(earlier, segment());
  truncateSync(segment(), readFileSync(earlier).indexOf('xxxx'));

  for (const key of ['first', 'second']) {
    member = await start();
    assert.equal(await member.client.get('late'), 'in the store');
    assert.match(await (await fetch(`${member.endpoints[0]}/v2/keys/kept`)).text(), /"value":"v2"/);
    assert.match(
      await (await fetch(`${member.endpoints[0]}/readyz?verbose`)).text(),
      /^lifecycle: serving: /m,
    );
    await member.client.put(key, '');
    await until(() => !isInDoubt());
    await member.stop();
  }
  assert.deepEqual(repairs, [true]);
});
