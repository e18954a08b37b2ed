// The edits that make a prefix match a file.
import { byKey, type Edit, type PrefixState } from './key-space.ts';
import type { KeyFile } from './read-key-file.ts';

/** Keys that match are not written, so they cause no events. Pruning spares leased keys, which exports leave out. */
export function planApply(file: KeyFile, current: PrefixState, options: { readonly prune: boolean }): Edit[] {
  const edits: Edit[] = [];
  for (const [key, after] of file.values) {
    const before = current.keys.get(key);
    if (before?.value !== after) edits.push({ key, before, after });
  }
  // Never prune with an empty file, which is far more often a failed export or a lost buffer than a wish to delete everything.
  if (options.prune && file.values.size > 0) {
    for (const [key, before] of current.keys) {
      if (!before.isLeased && !file.values.has(key)) edits.push({ key, before, after: undefined });
    }
  }
  return edits.sort(byKey);
}
