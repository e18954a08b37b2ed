// A member in this process against the model. The seed is fixed unless TEST_SEED is set.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startTestMember } from '@quorate/testing';
import { seedOr } from '../harness/settings.ts';
import { compareV2 } from './v2-run.ts';
import { compareV3 } from './v3-run.ts';
import { V3Session } from './v3-session.ts';

const SEED = seedOr(1);

async function start(t: TestContext): Promise<number> {
  const member = await startTestMember({
    flags: { 'bcrypt-cost': 4, 'watch-progress-notify-interval': '100ms' },
  });
  t.after(() => member.stop());
  return Number(new URL(member.endpoints[0]!).port);
}

test('a member responds to drawn v3 requests as the model does', async (t) => {
  await compareV3({ port: await start(t) }, SEED, 3000);
});

test('a key that one txn deletes and puts again survives a compaction at that revision', async (t) => {
  const session = new V3Session(await start(t));
  t.after(() => session.close());
  await session.asRoot('Put', { key: 'b', value: 'old' });
  await session.asRoot('Txn', {
    success: [
      { requestDeleteRange: { key: 'a', rangeEnd: '\0', prevKv: false } },
      { requestPut: { key: 'b', value: 'new', lease: 0n } },
    ],
  });
  await session.asRoot('Compact', { revision: 3, physical: true });
  assert.equal(session.state.compacted, 3);
  assert.equal(session.state.keys.kvs[0]?.value, 'new');
  // The current value could come from memory, but an older one comes from the store's file.
  await session.asRoot('Put', { key: 'b', value: 'newer' });
  await session.asRoot('Range', { key: 'b', revision: 3 });
});

test('a member responds to drawn v2 requests as the model does', async (t) => {
  await compareV2({ port: await start(t) }, SEED, 600);
});
