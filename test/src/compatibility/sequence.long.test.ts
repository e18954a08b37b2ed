import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testSeed } from '../harness/random.ts';
import { LAST_RELEASE, needs, projectRoot, released } from '../harness/tools.ts';
import { headerFieldsAddedSince } from './added-fields.ts';
import { CLIENT_STEPS, TTL_REWRITES } from './client-steps.ts';
import { COMMAND_STEPS } from './command-steps.ts';
import { type Mix, transcriptOf } from './transcript.ts';

/** Plays the same sequence on the last release and on this build, and fails at the first step that differs. */
async function assertSameAsReleased(mix: Mix): Promise<void> {
  const before = await transcriptOf(released(), testSeed, mix);
  // Steps return the errors that they provoke. One that throws on both builds would compare nothing.
  assert.deepEqual(
    before.filter(({ result }) => 'thrown' in Object(result)),
    [],
  );
  const after = await transcriptOf(projectRoot, testSeed, mix, headerFieldsAddedSince(released()));
  for (const [at, expected] of before.entries()) assert.deepEqual(after[at], expected);
}

test(
  `client calls and commands give the results, errors and events of ${LAST_RELEASE}`,
  needs(released()),
  () =>
    assertSameAsReleased([
      [CLIENT_STEPS, 5],
      [COMMAND_STEPS, 1],
    ]),
);

test(
  `a key that is rewritten with ttlSeconds takes a new lease each time, as in ${LAST_RELEASE}`,
  needs(released()),
  () => assertSameAsReleased([[TTL_REWRITES, 10]]),
);
