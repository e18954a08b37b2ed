// Parses the items of --prefix-quota, such as `/jobs/=512MiB` and `/jobs/=100000keys`.
import { compareBytes, equalBytes, keyFromLatin1, latin1Key, utf8Bytes } from '@quorate/base';

export interface PrefixLimits {
  readonly prefix: Uint8Array;
  /** The prefix as the setting spells it, for messages and metrics. */
  readonly name: string;
  /** Infinity if there is no such limit. */
  readonly keys: number;
  readonly bytes: number;
}

const UNIT_BYTES: Readonly<Record<string, number>> = {
  B: 1,
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  TiB: 2 ** 40,
};
const KEY_LIMIT = /^(\d+)keys?$/;
const BYTE_LIMIT = /^(\d+(?=B)|\d+(?:\.\d+)?(?!B))(B|[KMGT]iB)$/;
const ESCAPE = /\\(?:x([0-9a-fA-F]{2})|\\)/g;

/** Spellings that are almost always a mistake, and would leave the intended keys without a quota. */
const SUSPECT_PREFIXES: readonly (readonly [RegExp, string])[] = [
  [/^$/, 'the prefix is empty; --quota-backend-bytes limits the whole store'],
  [/[\ufffd\p{Cs}]/u, 'the prefix is not valid UTF-8; write such a byte as \\xNN'],
  [/\p{Cc}|\s$/u, 'the prefix has a control character or ends in a space; write such a byte as \\xNN'],
  [
    /=[\d.]+(keys?|B|[KMGT]iB)/,
    'separate quotas with commas; if the "=" is part of the prefix, write it as \\x3d',
  ],
  [
    /^["']/,
    'the prefix starts with a quote; leave it out, or write it as \\x22 or \\x27 if the keys contain it',
  ],
  [/\*$/, 'a prefix is not a pattern; leave out the "*", or write it as \\x2a if the keys contain it'],
];

/** One entry per prefix, in the order of the items. @throws Error that names the item and says what is expected */
export function parsePrefixQuotas(items: readonly string[]): PrefixLimits[] {
  const quotas = new Map<string, PrefixLimits>();
  for (const item of items) {
    const equals = item.lastIndexOf('=');
    if (equals < 0)
      fail(item, 'expected PREFIX=LIMIT, such as /jobs/=512MiB; write a comma in a prefix as \\x2c');
    const name = item.slice(0, equals);
    const prefix = parsePrefix(item, name);
    const [resource, limit] = parseLimit(item, item.slice(equals + 1));
    const quota = quotas.get(latin1Key(prefix)) ?? { prefix, name, keys: Infinity, bytes: Infinity };
    if (quota[resource] !== Infinity) fail(item, `the prefix already has a limit on its ${resource}`);
    quotas.set(latin1Key(prefix), { ...quota, [resource]: limit });
  }
  refuseOverlaps([...quotas.values()]);
  return [...quotas.values()];
}

/** A limit as an error message states it. */
export function describeLimit(quota: PrefixLimits, resource: 'keys' | 'bytes'): string {
  if (resource === 'keys') return `${quota.keys} ${quota.keys === 1 ? 'key' : 'keys'}`;
  const [unit, size] = Object.entries(UNIT_BYTES).findLast(([, size]) => quota.bytes % size === 0) ?? [
    'B',
    1,
  ];
  return `${quota.bytes / size} ${unit}`;
}

function parsePrefix(item: string, name: string): Uint8Array {
  for (const [pattern, reason] of SUSPECT_PREFIXES) if (pattern.test(name)) fail(item, reason);
  if (name.replace(ESCAPE, '').includes('\\')) fail(item, 'a backslash must start \\xNN or \\\\');
  return keyFromLatin1(
    latin1Key(utf8Bytes(name)).replace(ESCAPE, (_, hex: string | undefined) =>
      hex === undefined ? '\\' : String.fromCharCode(Number.parseInt(hex, 16)),
    ),
  );
}

function parseLimit(item: string, text: string): ['keys' | 'bytes', number] {
  const [, amount, unit] =
    KEY_LIMIT.exec(text) ??
    BYTE_LIMIT.exec(text) ??
    fail(
      item,
      'the limit needs a number and one of the units keys, B, KiB, MiB, GiB and TiB, such as 512MiB',
    );
  const limit = Math.floor(Number(amount) * (UNIT_BYTES[unit ?? 'B'] as number));
  if (limit === 0) fail(item, 'the limit must be greater than zero; leave the prefix out to have no limit');
  if (!Number.isSafeInteger(limit)) fail(item, 'the limit is too large');
  return [unit === undefined ? 'keys' : 'bytes', limit];
}

function refuseOverlaps(quotas: PrefixLimits[]): void {
  quotas.sort((a, b) => compareBytes(a.prefix, b.prefix));
  for (const [at, outer] of quotas.entries()) {
    const inner = quotas[at + 1];
    if (inner !== undefined && equalBytes(inner.prefix.subarray(0, outer.prefix.length), outer.prefix))
      throw new Error(
        `the prefixes "${outer.name}" and "${inner.name}" overlap; a key can have only one quota`,
      );
  }
}

function fail(item: string, reason: string): never {
  throw new Error(`in ${JSON.stringify(item)}: ${reason}`);
}
