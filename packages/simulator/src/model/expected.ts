// What the model expects of a response, and how a response is compared with it.

/** A message whose bytes are latin-1 strings, so that `<` and `===` compare them. */
export type Plain<T> = T extends Uint8Array
  ? string
  : T extends object
    ? { [Name in keyof T]: Plain<T[Name]> }
    : T;

/**
 * A whole response. A field that it leaves out must have its default value, and a function stands for a value that the API
 * does not fix.
 */
export type Expected = Readonly<Record<string, unknown>>;

/** Thrown for a request that fails, and therefore changes nothing. */
export class Refusal {
  readonly response: Expected;

  constructor(response: Expected) {
    this.response = response;
  }
}

const CODES = {
  InvalidArgument: 3,
  NotFound: 5,
  PermissionDenied: 7,
  ResourceExhausted: 8,
  FailedPrecondition: 9,
  OutOfRange: 11,
  Unimplemented: 12,
};

export function refuse(code: keyof typeof CODES, text: string, prefix = 'etcdserver: '): never {
  throw new Refusal({ code: CODES[code], message: prefix + text });
}

export function between(low: number, high: number): (actual: number) => boolean {
  return (actual) => actual >= low && actual <= high;
}

/** The items must differ from each other. */
export function inAnyOrder(items: readonly unknown[]): (actual?: unknown[]) => boolean {
  return (actual = []) =>
    actual.length === items.length &&
    items.every((item) => actual.some((one) => difference(item, one) === undefined));
}

export function header(revision: unknown): Expected {
  return { clusterId: Boolean, memberId: Boolean, raftTerm: Boolean, revision };
}

/** The path of the first field that differs, with both values. */
export function difference(expected: unknown, actual: unknown): string | undefined {
  if (expected === actual) return undefined;
  if (typeof expected === 'function') return expected(actual) ? undefined : ` cannot be ${show(actual)}`;
  if (expected === undefined && (Array.isArray(actual) ? actual.length === 0 : !actual)) return undefined;
  if (!isObject(expected) || !isObject(actual) || expected['length'] !== actual['length'])
    return ` is ${show(actual)}, but should be ${show(expected)}`;
  for (const name in expected) {
    const found = difference(expected[name], actual[name]);
    if (found !== undefined) return `.${name}${found}`;
  }
  for (const name in actual) {
    const found = name in expected ? undefined : difference(undefined, actual[name]);
    if (found !== undefined) return `.${name}${found}`;
  }
  return undefined;
}

function isObject(value: unknown): value is Expected {
  return typeof value === 'object' && value !== null;
}

/** Shortens long strings, and leaves out default values. */
export function show(value: unknown): string {
  const shorten = (name: string, item: unknown): unknown => {
    if (/^\D/.test(name) && (Array.isArray(item) ? item.length === 0 : !item)) return undefined;
    if (typeof item === 'string' && item.length > 80) return `${item.slice(0, 16)}… (${item.length} bytes)`;
    return typeof item === 'bigint' ? String(item) : item;
  };
  return JSON.stringify(value, shorten) ?? 'absent';
}
