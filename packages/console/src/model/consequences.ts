// What an edit does to the recipe that a key belongs to.
import { escapeBytes } from '@quorate/admin';
import { type Recipe, readTick, recipeOf, type StoredKey } from './recipes.ts';

export type Change = 'value' | 'ttl' | 'rename' | 'delete';

const NOUNS = { contest: 'lock, election or semaphore', queue: 'queue', schedule: 'schedule' };
const LOSES = 'Its owner loses the lock or its place in line, but may still be working.';
const JOB = 'The job may be lost, never finish, or be delivered twice.';
const TICK = 'This key records the last tick, so ticks may be skipped or run twice.';

const CONSEQUENCES: Readonly<Record<Recipe['type'], Readonly<Record<Change, string>>>> = {
  contest: {
    value: "Observers of an election take the new value for the candidate's own.",
    ttl: `A new TTL gives the holder no more time. ${LOSES} The key then blocks everyone else until it expires or you delete it.`,
    rename: `${LOSES} If the new key is in the same folder, it blocks later callers.`,
    delete: `${LOSES} The next waiter moves up at once.`,
  },
  queue: {
    value: 'Consumers may be unable to read or acknowledge the job.',
    ttl: JOB,
    rename: JOB,
    delete: JOB,
  },
  schedule: { value: TICK, ttl: TICK, rename: TICK, delete: TICK },
};

export const describeRecipe = ({ type, name }: Recipe): string => `the ${NOUNS[type]} ${escapeBytes(name)}`;

/** Undefined for a key of no recipe. */
export function consequenceOf(
  stored: StoredKey,
  change: Change,
): { title: string; text: string } | undefined {
  const recipe = recipeOf(stored.key, stored.lease);
  if (recipe === undefined || (recipe.type === 'schedule' && readTick(stored) === undefined))
    return undefined;
  return { title: `This key belongs to ${describeRecipe(recipe)}`, text: CONSEQUENCES[recipe.type][change] };
}
