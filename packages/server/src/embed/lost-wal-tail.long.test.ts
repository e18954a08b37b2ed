import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { testDirectory, until } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { silentLogger } from '../contracts/logger.ts';
import { readRecord } from '../datadir/record.ts';
import { startMember } from './start-member.ts';

test('a sole member whose WAL has lost its tail starts from its store, and again afterwards', async (t) => {
  const dataDir = testDirectory(t);
  const [wal, earlier] = [join(dataDir, 'member', 'wal'), join(dataDir, 'earlier')];
  const isInDoubt = (): boolean =>
    readRecord(nodeDisk, { memberDir: join(dataDir, 'member') }).catchUp !== undefined;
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

/** A stopped member with the keys 0 to 9 in both APIs. Its store has 0 to 5, and its WAL has zeros at the v3 put of key 2. */
async function withHole(t: TestContext, place: string) {
  const dataDir = testDirectory(t);
  const [store, earlier] = [join(dataDir, 'member/snap/db.lmdb/data.mdb'), join(dataDir, 'earlier')];
  const start = () => startMember({ dataDir, clientPort: 0, logger: silentLogger });
  for (const keys of ['012345', '6789']) {
    const member = await start();
    for (const key of keys) {
      await member.client.put(key, `value ${key}`.padEnd(2000));
      await fetch(`${member.endpoints[0]}/v2/keys/${key}?value=v2`, { method: 'PUT' });
    }
    await member.stop();
    cpSync(store, earlier, { force: false });
  }
  cpSync(earlier, store);
  const segment = join(dataDir, 'member/wal/0000000000000000-0000000000000000.wal');
  const bytes = readFileSync(segment).subarray(0, 2 ** 16);
  const value = bytes.indexOf('value 2');
  let record = 0;
  for (let next = 0; next < value; next += 8 + Math.ceil(bytes.readUInt32LE(next) / 8) * 8) record = next;
  const offset = place === 'inside' ? Math.ceil(value / 512) * 512 : record;
  writeFileSync(segment, bytes.fill(0, offset, offset + 512));
  return { start, store, segment, bytes };
}

for (const place of ['inside', 'at the start of']) {
  test(`a sole member keeps the writes that follow a zeroed sector ${place} an applied record`, async (t) => {
    const { start, segment, bytes } = await withHole(t, place);
    for (const _ of ['first', 'second']) {
      const member = await start();
      t.after(() => member.stop());
      for (const key of '0123456789') assert.equal((await member.client.get(key))?.trim(), `value ${key}`);
      for (const key of '013456789')
        assert.ok((await fetch(`${member.endpoints[0]}/v2/keys/${key}`)).ok, key);
      await member.stop();
    }
    assert.ok(readFileSync(`${segment}.broken`).equals(bytes));
  });

  test(`a start that fails on a damaged store does not erase what follows a zeroed sector ${place} a record`, async (t) => {
    const { start, store, segment, bytes } = await withHole(t, place);
    truncateSync(store, 5000);
    await assert.rejects(start(), /is damaged/);
    assert.ok(readFileSync(segment).equals(bytes));
  });
}
