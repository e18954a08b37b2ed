// Finds collections that would take quadratic time with long keys, without measuring time.
import { MAX_HASHED_LENGTH } from '../string-map.ts';

/** All of these have one length, and so one hash in V8. */
export function longKey(suffix: number | string): string {
  return String(suffix).padStart(MAX_HASHED_LENGTH + 1, 'k');
}

/** The places at which `work` puts a long string into a plain Map or Set. */
export async function unhashedInsertions(work: () => unknown): Promise<string[]> {
  const places: string[] = [];
  const check = (key: unknown): void => {
    if (typeof key === 'string' && key.length > MAX_HASHED_LENGTH)
      places.push(String(new Error().stack?.split('\n').slice(3, 5)));
  };
  const { set } = Map.prototype;
  const { add } = Set.prototype;
  Map.prototype.set = function (key, value) {
    check(key);
    return set.call(this, key, value);
  };
  Set.prototype.add = function (key) {
    check(key);
    return add.call(this, key);
  };
  try {
    await work();
  } finally {
    Map.prototype.set = set;
    Set.prototype.add = add;
  }
  return [...new Set(places)];
}
