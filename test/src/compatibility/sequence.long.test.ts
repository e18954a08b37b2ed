import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { testSeed } from '../harness/random.ts';
import { LAST_RELEASE, needs, projectRoot, released } from '../harness/tools.ts';
import { headerFieldsAddedSince } from './added-fields.ts';
import { CLIENT_STEPS, TTL_REWRITES } from './client-steps.ts';
import { COMMAND_STEPS } from './command-steps.ts';
import { type Mix, type Observation, transcriptOf } from './transcript.ts';

/** Plays the same sequence on two builds. @returns the steps that differ */
async function differences(
  baseline: string,
  candidate: string,
  mix: Mix,
): Promise<{ expected: Observation; actual: Observation | undefined }[]> {
  const before = await transcriptOf(baseline, testSeed, mix);
  // Steps return the errors that they provoke. One that throws on both builds would compare nothing.
  assert.deepEqual(
    before.filter(({ result }) => 'thrown' in Object(result)),
    [],
  );
  const after = await transcriptOf(candidate, testSeed, mix, headerFieldsAddedSince(baseline));
  return before
    .map((expected, at) => ({ expected, actual: after[at] }))
    .filter(({ expected, actual }) => !isDeepStrictEqual(actual, expected));
}

async function assertSameAs(baseline: string, mix: Mix): Promise<void> {
  const [first] = await differences(baseline, projectRoot, mix);
  assert.deepEqual(first?.actual, first?.expected);
}

test(
  `client calls and commands give the results, errors and events of ${LAST_RELEASE}`,
  needs(released(LAST_RELEASE)),
  () =>
    assertSameAs(released(LAST_RELEASE), [
      [CLIENT_STEPS, 5],
      [COMMAND_STEPS, 1],
    ]),
);

// The one exception. In 0.5 such a key returned to an earlier lease, so a former owner could delete its successor's key.
test(
  'a key that is rewritten with ttlSeconds takes a new lease each time, as in 0.4',
  needs(released('0.4')),
  () => assertSameAs(released('0.4'), [[TTL_REWRITES, 10]]),
);

const BOTH = needs(released('0.4'), released('0.5'));

test("control: 0.5's status columns differ from those of 0.4", BOTH, async () => {
  const steps = Object.entries(COMMAND_STEPS).filter(([name]) => name.endsWith(' status'));
  const found = await differences(released('0.4'), released('0.5'), [[Object.fromEntries(steps), 1]]);
  const columns = (one?: Observation): number => String(one?.result).split(', ').length;
  const widened = found.filter(({ expected, actual }) => columns(actual) > columns(expected));
  assert.deepEqual(widened.map(({ expected }) => expected.step).sort(), [
    'etcdctl endpoint status',
    'etcdctl snapshot status',
  ]);
});

test("control: 0.5's leases lose a key that 0.4 keeps", BOTH, async () => {
  const found = await differences(released('0.4'), released('0.5'), [[TTL_REWRITES, 1]]);
  assert.ok(
    found.some(({ expected, actual }) => expected.result === 'successor' && actual?.result === undefined),
  );
});
