/** The default of --bump-revision. */

export const BUMP_STEP = 1_000_000_000;

/**
 * The smallest multiple of the step that takes `revision` well above `highest`. The margin is needed because clients may also
 * have seen revisions that were never archived. Whole steps keep the result the same for members that are restored a few writes
 * apart.
 */
export function defaultBump(revision: number, highest: number): number {
  return BUMP_STEP * Math.max(1, Math.ceil((highest + BUMP_STEP / 2 - revision) / BUMP_STEP));
}
