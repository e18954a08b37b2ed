const ERROR_TAGS: ReadonlySet<string> = new Set(['[object Error]', '[object DOMException]']);

/** Also true for the errors of Node.js in a test runner such as Jest, whose sandbox has its own `Error` class. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || ERROR_TAGS.has(Object.prototype.toString.call(value));
}
