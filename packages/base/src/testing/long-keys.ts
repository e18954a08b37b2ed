// Finds collections that would take quadratic time with long keys, without measuring time.
import { MAX_HASHED_LENGTH } from '../string-map.ts';

/** All of these have one length, and so one hash in V8. */
export function longKey(suffix: number | string): string {
  return String(suffix).padStart(MAX_HASHED_LENGTH + 1, 'k');
}

const KEYED_METHODS = [
  ...['set', 'get', 'has', 'delete'].map((name) => [Map.prototype, name] as const),
  ...['add', 'has', 'delete'].map((name) => [Set.prototype, name] as const),
];

/** The places at which `work` passes a long key to a plain Map or Set. */
export async function unhashedUses(work: () => unknown): Promise<string[]> {
  const places: string[] = [];
  const restores = KEYED_METHODS.map(([prototype, name]) => {
    const native = Reflect.get(prototype, name);
    Reflect.set(prototype, name, function (this: unknown, key: unknown, value: unknown) {
      if (typeof key === 'string' && key.length > MAX_HASHED_LENGTH)
        places.push(String(new Error().stack?.split('\n').slice(2, 4)));
      return native.call(this, key, value);
    });
    return () => Reflect.set(prototype, name, native);
  });
  try {
    await work();
  } finally {
    for (const restore of restores) restore();
  }
  return [...new Set(places)];
}
