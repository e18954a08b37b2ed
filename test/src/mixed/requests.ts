// Draws requests from the proto definitions, and encodes them in ways that are valid but that Go's encoders never choose.
import type { Random } from '@quorate/base';
import type { AnyMessageType, FieldInfo } from '@quorate/proto';

/** Fields in the order of the encoding. One may occur twice, or with its default value. */
export type Drawn = readonly (readonly [FieldInfo, bigint | string | Drawn])[];

export interface Drawing {
  readonly random: Random;
  readonly revision: number;
  readonly ttls: readonly number[];
}

/** Few values, so that requests meet each other's keys, leases, users and roles. */
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
const NAMES = ['x', 'x', 'x', 'y', ''];
const MAX_DEPTH = 5;

export const pick = <T>(random: Random, values: readonly T[]): T =>
  values[random.nextBelow(values.length)] as T;

function scalar(
  { name, kind, enum: names }: FieldInfo,
  { random, revision, ttls }: Drawing,
): bigint | string {
  if (name === 'key') return pick(random, KEYS);
  if (name === 'range_end') return pick(random, ['', '', '\0', '\0', 'c', 'f']);
  if (name === 'hashedPassword') return '';
  if (kind === 'bytes' || kind === 'string') return pick(random, NAMES);
  if (name === 'TTL') return BigInt(pick(random, ttls));
  if (names !== undefined) return BigInt(pick(random, Object.values(names.values)));
  if (name.startsWith('ignore_')) return pick(random, [0n, 0n, 1n]);
  if (kind === 'bool') return pick(random, [0n, 1n, 2n]);
  if (name.endsWith('revision'))
    return BigInt(pick(random, [0, -1, 1, revision - 3, revision, revision + 1]));
  return pick(random, [0n, 0n, 1n, 1n, 2n, 2n ** 63n - 1n]);
}

export function draw(type: AnyMessageType, drawing: Drawing, depth = 0): Drawn {
  const { random } = drawing;
  const fields = type.fields.filter(({ name }) => name !== 'request_txn' || depth < MAX_DEPTH);
  const alternatives = fields.filter(({ oneof }) => oneof !== undefined);
  const chosen = alternatives.length === 0 ? undefined : pick(random, alternatives);
  const drawn: Drawn[number][] = [];
  for (const field of fields) {
    let count = random.nextBelow(3) === 0 ? 1 : 0;
    if (field.oneof !== undefined) count = field === chosen ? 1 : 0;
    else if (field.repeated) count = pick(random, field.name === 'success' ? [1, 1, 2] : [0, 0, 0, 1]);
    else if (/^(key|name|user|role|perm|password|TTL|ID)$/.test(field.name)) count = 1;
    if (random.nextBelow(25) === 0) count++;
    while (count-- > 0) {
      const value = field.message ? draw(field.message(), drawing, depth + 1) : scalar(field, drawing);
      drawn.splice(random.nextBelow(8) === 0 ? 0 : drawn.length, 0, [field, value]);
    }
  }
  return drawn;
}

function varint(value: bigint | number, random: Random): Buffer {
  const groups = [];
  for (let rest = BigInt.asUintN(64, BigInt(value)); rest > 0n || groups.length === 0; rest >>= 7n) {
    groups.push(Number(rest & 0x7fn));
  }
  if (groups.length < 4 && random.nextBelow(30) === 0) groups.push(0);
  return Buffer.from(groups.map((group, at) => (at < groups.length - 1 ? group | 0x80 : group)));
}

const UNKNOWN_FIELD = Buffer.from('f80701', 'hex');

export function toProtobuf(drawn: Drawn, random: Random): Buffer {
  const parts = drawn.flatMap(([{ number }, value]) => {
    if (typeof value === 'bigint') return [varint(number * 8, random), varint(value, random)];
    const content = typeof value === 'string' ? Buffer.from(value) : toProtobuf(value, random);
    return [varint(number * 8 + 2, random), varint(content.length, random), content];
  });
  return Buffer.concat(random.nextBelow(30) === 0 ? [...parts, UNKNOWN_FIELD] : parts);
}

export function toJsonValue(drawn: Drawn): Record<string, unknown> {
  const json: Record<string, unknown> = {};
  for (const [{ name, kind, repeated }, value] of drawn) {
    let item: unknown = String(value);
    if (typeof value === 'object') item = toJsonValue(value);
    else if (kind === 'bytes') item = btoa(String(value));
    else if (kind === 'bool') item = value !== 0n;
    else if (kind === 'enum') item = Number(value);
    json[name] = repeated ? [...((json[name] as unknown[]) ?? []), item] : item;
  }
  return json;
}
