// Suggests the name that was meant, by Levenshtein distance.
import editDistance from 'leven';

export { editDistance };

/** The name that `typed` most likely stands for: a misspelling, or one with a part missing or added. */
export function nearestName(typed: string, names: readonly string[]): string | undefined {
  const wanted = typed.toLowerCase();
  const near = names.flatMap((name) => {
    const lower = name.toLowerCase();
    const distance = editDistance(wanted, lower);
    const isPart = wanted.length > 2 && (lower.includes(wanted) || wanted.includes(lower));
    return isPart || distance <= Math.ceil(wanted.length / 3) ? [{ name, distance }] : [];
  });
  return near.sort((a, b) => a.distance - b.distance)[0]?.name;
}
