/**
 * Like `{ ...own, ...overrides }`, but it also works for an instance of a class: getters stay live, and methods run on `own`.
 * It is a proxy, so keep it off hot paths.
 */
export function withOverrides<Own extends object, Overrides extends object>(
  own: Own,
  overrides: Overrides,
): Omit<Own, keyof Overrides> & Overrides {
  // The target is a copy, because a proxy may not override a property of a frozen target.
  return new Proxy(
    { ...own, ...overrides },
    {
      set: (_copy, key, value) => Reflect.set(own, key, value),
      get(_copy, key): unknown {
        if (Object.hasOwn(overrides, key)) return Reflect.get(overrides, key);
        const value: unknown = Reflect.get(own, key);
        return typeof value === 'function' && !Object.hasOwn(own, key) ? value.bind(own) : value;
      },
    },
  );
}
