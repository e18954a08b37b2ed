// V8's function coverage of the code that queues, sheds or limits a request. Two seeds of any 24 have the profiles that aim at it, and
// only those are run. TEST_SEED selects another 24.
import assert from 'node:assert/strict';
import { Session } from 'node:inspector/promises';
import { test } from 'node:test';
import { seedOr } from '../harness/settings.ts';
import { expectSound } from './expect-sound.ts';

const FIRST_SEED = seedOr(1);
const PATHS = [
  'member/admission/',
  ...['admission', 'caller-screen', 'pending-call', 'shedding'].map((name) => `api/dispatch/${name}.js`),
  'member/fitness/',
  'member/peers/proposal-pacer.js',
  'member/prefix-quota/',
  'member/requests/proposals.js',
  'member/requests/read-barriers.js',
];

test('24 consecutive seeds run nine tenths of the functions that queue, shed or limit a request', async (t) => {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage');
  // V8 reports only the code that is loaded from now on.
  const { PROFILE_PERIOD, profileOf, simulate } = await import('@quorate/simulator');
  for (let seed = FIRST_SEED; seed < FIRST_SEED + PROFILE_PERIOD; seed++)
    if (['overload', 'sickness'].includes(profileOf(seed)))
      expectSound(`seed ${seed}`, await simulate(seed), {});
  const { result } = await session.post('Profiler.takePreciseCoverage');
  session.disconnect();

  const functions = PATHS.flatMap((path) => {
    const scripts = result.filter(({ url }) => url.includes(`/server/dist/${path}`));
    assert.ok(scripts.length > 0, `${path} exists`);
    // The first function of a script is the script itself.
    return scripts.flatMap(({ url, functions }) =>
      functions.slice(1).map(({ functionName, ranges }) => ({
        name: `${url.split('/').at(-1)} ${functionName}`,
        hasRun: ranges[0]?.count !== 0,
      })),
    );
  });
  const missed = functions.filter(({ hasRun }) => !hasRun).map(({ name }) => name);
  const summary = `${missed.length} of ${functions.length} functions did not run: ${missed.join(', ')}`;
  assert.ok(missed.length <= functions.length / 10, summary);
  t.diagnostic(summary);
});
