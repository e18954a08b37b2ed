// A member in this process against the model. The seed is fixed unless TEST_SEED is set.
import { type TestContext, test } from 'node:test';
import { startTestMember } from '@quorate/testing';
import { seedOr } from '../harness/settings.ts';
import { compareV2 } from './v2-run.ts';
import { compareV3 } from './v3-run.ts';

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

test('a member responds to drawn v2 requests as the model does', async (t) => {
  await compareV2({ port: await start(t) }, SEED, 600);
});
