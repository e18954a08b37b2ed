/** Levenshtein distance, for suggesting the name that was meant. */
export function editDistance(a: string, b: string): number {
  let previous = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const substitution = (previous[j - 1] as number) + (a[i - 1] === b[j - 1] ? 0 : 1);
      row.push(Math.min(substitution, (previous[j] as number) + 1, (row[j - 1] as number) + 1));
    }
    previous = row;
  }
  return previous[b.length] as number;
}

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
