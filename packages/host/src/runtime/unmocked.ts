// Keeps the mocks of an application's tests away from a member. The build of the libraries routes the imports of some built-in modules
// through this function (scripts/build/bundle/unmocked-imports.mjs).

function isOriginal(value: unknown, name: string): boolean {
  if (typeof value !== 'function') return false;
  return value.name === name && !Reflect.get(value, 'mock') && !Reflect.get(value, 'isSinonProxy');
}

/**
 * Returns the current value of a built-in module's export, which later mocks of the module or the export do not affect.
 * @param imported the module's ES namespace, which keeps the original when a spy replaces a property of the default export
 */
export function unmocked(moduleName: string, name: string, imported: Record<string, unknown> = {}): unknown {
  const exports = process.getBuiltinModule(moduleName) as Record<string, (...args: unknown[]) => unknown>;
  const value = exports[name];
  if (typeof value !== 'function' || isOriginal(value, name)) return value;
  // Vitest's mock of a module throws if a missing export is read.
  if (name in imported && isOriginal(imported[name], name)) return imported[name];
  // The export is already mocked. A spy stops working once it is restored, so look the function up on each call.
  return new Proxy(value, { apply: (_target, _this, args) => exports[name]?.(...args) });
}
