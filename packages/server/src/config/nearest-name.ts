// Suggests the setting that a misspelt name was meant to be.
import { editDistance } from '@quorate/base';

const MAX_TYPOS = 2;
/** Shorter names are within a few typos of anything. */
const MIN_NAME_LENGTH = 4;

const letters = (name: string): string => name.toLowerCase().replace(/[^a-z0-9]/g, '');

/** The closest name that differs by a few typos, by case and separators, or by a prefix such as `peer-`. */
export function nearestName(given: string, names: Iterable<string>): string | undefined {
  const wanted = letters(given);
  const differsByPrefix = (name: string): boolean => given.endsWith(`-${name}`) || name.endsWith(`-${given}`);
  return [...names]
    .filter((name) => name.length >= MIN_NAME_LENGTH)
    .filter((name) => differsByPrefix(name) || Math.abs(letters(name).length - wanted.length) <= MAX_TYPOS)
    .map((name) => ({ name, distance: editDistance(wanted, letters(name)) }))
    .filter(({ name, distance }) => distance <= MAX_TYPOS || differsByPrefix(name))
    .sort((a, b) => a.distance - b.distance)[0]?.name;
}

/** The end of a message about an unknown name. */
export function suggestion(nearest: string | undefined): string {
  return nearest === undefined ? '' : ` (did you mean "${nearest}"?)`;
}
