// Keeps the mocks of an application's tests away from a member. The build of the libraries routes the imports of some built-in modules
// through this function (scripts/build/bundle/unmocked-imports.mjs).

/** An export of a built-in module as it is now, whatever replaces the module or the export later. */
export function unmocked(moduleName: string, name: string): unknown {
  const exports = process.getBuiltinModule(moduleName) as Record<string, (...args: unknown[]) => unknown>;
  const value = exports[name];
  if (typeof value !== 'function') return value;
  if (value.name === name && !Reflect.get(value, 'mock') && !Reflect.get(value, 'isSinonProxy')) return value;
  // It is already replaced. A spy stops working when it is restored, so each call looks the function up.
  return new Proxy(value, { apply: (_target, _this, args) => exports[name]?.(...args) });
}
