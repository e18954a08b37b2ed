// Checks a value against its flag's type, and decides how much of the user's text an error message may quote.
import { HIDDEN, withoutUserInfo } from '@quorate/base';
import type { FlagSpec } from './flag-spec.ts';
import { parseGoBool, parseGoDuration, parseGoInt } from './go-values.ts';
import { parsePrefixQuotas } from './prefix-quota.ts';

/** Flags that Go declares as free text, where an empty value selects the default. */
const MAY_BE_EMPTY: ReadonlySet<string> = new Set([
  'auto-compaction-mode',
  'backend-bbolt-freelist-type',
  'experimental-enable-v2v3',
  'log-format',
  'log-level',
  'logger',
  'metrics',
]);
/** Flags for which Go treats every unknown value as the default. */
const ANY_VALUE: ReadonlySet<string> = new Set(['backend-bbolt-freelist-type', 'metrics']);
const LOG_LEVEL_ALIASES: ReadonlyMap<string, string> = new Map([
  ['warning', 'warn'],
  ['dpanic', 'panic'],
]);

/** The items of a comma-separated list. Trailing commas are dropped, but never so that an allow list becomes empty. */
export function splitList(text: string): string[] {
  const items = text === '' ? [] : text.split(',').map((item) => item.trim());
  while (items.length > 1 && items.at(-1) === '') items.pop();
  return items;
}

/** Whether the value is none of the flag's choices, and Go etcd would start with the default. */
export function selectsDefault({ name, kind }: FlagSpec, value: string): boolean {
  return ANY_VALUE.has(name) && value !== '' && kind.type === 'choice' && !kind.choices.includes(value);
}

export function expectedChoices({ kind }: FlagSpec): string {
  return `expected one of ${(kind.type === 'choice' ? kind.choices : []).filter(Boolean).join(', ')}`;
}

/** The value in its canonical spelling. @throws Error that says which form is expected */
export function checkedValue(spec: FlagSpec, value: string): string {
  const { name, kind, fallback } = spec;
  if (value === '' && MAY_BE_EMPTY.has(name)) return fallback;
  if (name === 'prefix-quota') parsePrefixQuotas(splitList(value));
  switch (kind.type) {
    case 'bool':
      return String(parseGoBool(value) ?? fail('parse error: expected true or false'));
    case 'int': {
      const number = parseGoInt(value) ?? fail('parse error: expected a whole number without a unit');
      const { min = -(2 ** 63), max = 2 ** 63 } = kind;
      if (number < min) fail(`value out of range: the minimum is ${min}`);
      return number > max ? fail(`value out of range: the maximum is ${max}`) : value;
    }
    case 'duration':
      if (parseGoDuration(value) === undefined)
        fail('parse error: expected a duration such as 500ms, 5s or 1h30m');
      return value;
    case 'choice': {
      const lower = value.toLowerCase();
      const choice = name === 'log-level' ? (LOG_LEVEL_ALIASES.get(lower) ?? lower) : value;
      return kind.choices.includes(choice) ? choice : fail(expectedChoices(spec));
    }
    case 'urls':
      // Reject a password that contains a comma before splitting the list. Otherwise the error message would show half of the
      // password.
      if (/\/\/[^/,]*:[^/]*,[^/]*@/.test(value))
        fail(`URL address does not have the form "host:port": ${withoutUserInfo(value)}`);
      return splitList(value).map(checkedUrl).join(',');
    default:
      return value;
  }
}

function fail(reason: string): never {
  throw new Error(reason);
}

function checkedUrl(text: string): string {
  const shown = withoutUserInfo(text);
  if (/[\s\p{Cc}]/u.test(text))
    fail(`invalid character in URL: ${JSON.stringify(shown)}; separate URLs with commas`);
  const url = text.replace(/^[a-z]+:/i, (scheme) => scheme.toLowerCase());
  if (/^unixs?:/.test(url))
    return /^unixs?:\/*$/.test(url) ? fail(`URL must contain a socket path: ${shown}`) : url;
  const [, authority = '', path] =
    /^https?:\/\/([^/?#]*)(.*)$/.exec(url) ??
    fail(`URL scheme must be http, https, unix, or unixs: ${shown}`);
  if (!/^(\[[0-9a-fA-F:.]+(%[\w.-]+)?\]|[^:[\]]*):\d+$/.test(authority))
    fail(`URL address does not have the form "host:port": ${shown}`);
  return path === '' || path === '/' ? url : fail(`URL must not contain a path: ${shown}`);
}

/** A value as a message may quote it. */
export function shownValue(spec: FlagSpec, value: string): string {
  return spec.secret ? HIDDEN : JSON.stringify(withoutUserInfo(value));
}
