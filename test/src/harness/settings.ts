// The environment variables that choose what a test runs. test/DESIGN.md describes them.
import assert from 'node:assert/strict';

function integer(name: string, text: string | undefined, min: number): number | undefined {
  if (!text) return undefined;
  assert.ok(
    /^\d+$/.test(text) && Number(text) >= min,
    `${name} must be an integer of at least ${min}: ${text}`,
  );
  return Number(text);
}

export const seedOr = (fallback: number): number =>
  integer('TEST_SEED', process.env['TEST_SEED'], 0) ?? fallback;

export const roundsOr = (fallback: number): number =>
  integer('TEST_ROUNDS', process.env['TEST_ROUNDS'], 1) ?? fallback;

/** Whether to run the named row of a table. */
export const isSelected = (name: string): boolean => new RegExp(process.env['TEST_ONLY'] ?? '').test(name);

/** Whether to add the costly cases that only a release needs. */
export const isExhaustive = process.env['TEST_EXHAUSTIVE'] === '1';
