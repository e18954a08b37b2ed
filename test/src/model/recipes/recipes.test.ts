// The client's recipes against naive models, on a member in this process. The seed is fixed unless TEST_SEED is set.
import { after, before, describe, it } from 'node:test';
import { startTestMember, type TestMember } from '@quorate/testing';
import { roundsOr, seedOr } from '../../harness/settings.ts';
import { compareJobs } from './jobs.ts';
import { compareRegistrations } from './registration.ts';
import { compareTurns, RECIPES } from './turns.ts';
import { World } from './world.ts';

const SEED = seedOr(1);
const STEPS = roundsOr(16);

describe('a recipe follows its model, and a client that dies blocks nobody', { concurrency: true }, () => {
  let member: TestMember;
  before(async () => {
    member = await startTestMember();
  });
  after(() => member.stop());

  for (const [at, [name, recipe]] of Object.entries(RECIPES).entries()) {
    it(name, async () => {
      using world = new World(member.client, SEED + at);
      await compareTurns(world, name, recipe, STEPS);
    });
  }

  it('register and keepRegistered', async () => {
    using world = new World(member.client, SEED);
    await compareRegistrations(world, 'service', STEPS);
  });

  it('queue', async () => {
    using world = new World(member.client, SEED);
    await compareJobs(world, 'queue', STEPS);
  });
});
