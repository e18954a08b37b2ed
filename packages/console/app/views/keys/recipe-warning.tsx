// Warnings about edits that disturb a lock, an election, a semaphore, a queue or a schedule.
import { type Bytes, type Edit, escapeBytes, plural } from '@quorate/admin';
import type { VNode } from 'preact';
import { type Change, consequenceOf, describeRecipe } from '../../../src/model/consequences.ts';
import {
  contestNamedBy,
  distinctRecipes,
  type Recipe,
  readTick,
  recipeOf,
} from '../../../src/model/recipes.ts';
import type { Entry } from '../../api/key-store.ts';
import { findContestAbove, scanRecipes } from '../../api/recipes.ts';
import { useLoad } from '../../hooks.ts';
import { Notice } from '../../ui/layout.tsx';

export function KeyWarning({
  entry,
  change,
}: {
  readonly entry: Entry;
  readonly change: Change;
}): VNode | null {
  const consequence = consequenceOf(entry, change);
  return consequence ? (
    <Notice tone="warn" title={consequence.title}>
      {consequence.text}
    </Notice>
  ) : null;
}

function warnOf(recipes: readonly Recipe[]): VNode | null {
  const [first, ...others] = distinctRecipes(recipes);
  if (first === undefined) return null;
  const more = others.length > 0 ? `, and ${plural(others.length, 'other')}` : '';
  return (
    <Notice tone="warn" title={`This affects ${describeRecipe(first)}${more}`}>
      A holder loses its lock with its key, and any new key in a lock's folder blocks it. Jobs and ticks may
      be lost or run twice.
    </Notice>
  );
}

export function PrefixWarning({ prefix }: { readonly prefix: Bytes }): VNode | null {
  return warnOf(useLoad((signal) => scanRecipes(prefix, signal), []).data?.recipes ?? []);
}

/** An edit tells whether its key has a lease, but not which. */
function recipeEditedBy({ key, before, after = '' }: Edit): Recipe | undefined {
  const name = before?.isLeased ? contestNamedBy(key) : undefined;
  if (name !== undefined) return { type: 'contest', name };
  const recipe = recipeOf(key, undefined);
  return recipe?.type === 'schedule' && !readTick(before ?? { key, value: after }) ? undefined : recipe;
}

export function EditsWarning({ edits }: { readonly edits: readonly Edit[] }): VNode | null {
  const blocked = useLoad(
    (signal) =>
      findContestAbove(
        edits.flatMap(({ key, before }) => (before ? [] : key)),
        signal,
      ),
    [],
  );
  return warnOf([blocked.data, ...edits.map(recipeEditedBy)].filter((recipe) => recipe !== undefined));
}

/** Asks without closing the open dialog, which holds the user's text. @throws Error if the user declines */
export async function confirmNewKey(key: Bytes, signal: AbortSignal): Promise<void> {
  const contest = await findContestAbove([key], signal);
  if (contest === undefined) return;
  const effect = `${escapeBytes(key)} would block ${describeRecipe(contest)} for as long as it exists.`;
  if (!confirm(`${effect} Create it anyway?`)) throw new Error(`${effect} Nothing was saved.`);
}
