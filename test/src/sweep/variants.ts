// Derives requests from the description of a message: a plausible one, with one field at a time set to each extreme.
// They are encoded here, because the product's encoders round large integers and leave zeros out.
import type { AnyMessageType, FieldInfo } from '@quorate/proto';

/** Members run with this `--max-request-bytes`, so that a huge field costs little. */
export const MAX_REQUEST_BYTES = 65_536;
/** More than `--max-txn-ops`. */
const MANY = 200;

/** By the fields' names in the .proto files. Integers and enums are bigints, and bytes are text. */
export interface Fields {
  readonly [name: string]: Value | undefined;
}
type Value = bigint | boolean | string | Fields | readonly Value[];

export interface Variant {
  /** Such as `success.request_put.lease=-1`. */
  readonly name: string;
  readonly fields: Fields;
}

/** The plausible request of a type. `varied` is the field that is about to be replaced. */
export type Plausible = (type: AnyMessageType, varied?: FieldInfo) => Fields;

type Choices = Readonly<Record<string, Value | undefined>>;

const TEXTS: Choices = {
  empty: '',
  nul: '\0',
  large: 'x'.repeat(40_000),
  huge: 'x'.repeat(MAX_REQUEST_BYTES + 1),
};
const numbers = (...values: bigint[]): Choices => Object.fromEntries(values.map((value) => [value, value]));

function extremesOf(field: FieldInfo): Choices {
  switch (field.kind) {
    case 'int64':
      return numbers(0n, -1n, 2n ** 53n, 2n ** 63n - 1n, -(2n ** 63n));
    case 'uint64':
      return numbers(0n, 2n ** 53n, 2n ** 63n, 2n ** 64n - 1n);
    case 'int32':
      return numbers(0n, -1n, 2n ** 31n - 1n, -(2n ** 31n));
    case 'uint32':
      return numbers(0n, 2n ** 32n - 1n);
    case 'enum':
      return numbers(...Object.values(field.enum?.values ?? {}).map(BigInt), -1n, 2n ** 31n - 1n);
    case 'bool':
      return { false: false, true: true };
    case 'string':
    case 'bytes':
      return TEXTS;
    case 'message':
      return { empty: {} };
  }
}

/** A type that contains itself is not varied again inside itself. */
export function* variantsOf(
  type: AnyMessageType,
  plausible: Plausible,
  outer: readonly AnyMessageType[] = [],
): Generator<Variant> {
  yield { name: 'plausible', fields: plausible(type) };
  if (outer.includes(type)) return;
  for (const field of type.fields) {
    const base = plausible(type, field);
    const rivals = type.fields.filter(({ oneof }) => oneof !== undefined && oneof === field.oneof);
    const set = (name: string, value: Value | undefined): Variant => ({
      name: field.name + name,
      fields: {
        ...base,
        ...Object.fromEntries(rivals.map(({ name }) => [name, undefined])),
        [field.name]: value,
      },
    });
    const item = (value: Value | undefined): Value | undefined =>
      field.repeated && value !== undefined ? [value] : value;
    if (base[field.name] !== undefined) yield set('=absent', undefined);
    const extremes = Object.entries(extremesOf(field));
    for (const [name, value] of extremes) yield set(`=${name}`, item(value));
    const inner = field.message?.();
    if (field.repeated)
      yield set('=many', Array(MANY).fill(inner === undefined ? extremes[0]?.[1] : plausible(inner)));
    if (inner === undefined) continue;
    for (const { name, fields } of variantsOf(inner, plausible, [...outer, type]))
      yield set(`.${name}`, item(fields));
  }
}

function varint(value: bigint | number): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Buffer.from([...bytes, Number(rest)]);
}

export function toProtobuf(type: AnyMessageType, fields: Fields): Buffer {
  const parts: Buffer[] = [];
  for (const field of type.fields) {
    for (const value of [fields[field.name] ?? []].flat() as Value[]) {
      if (typeof value === 'bigint' || typeof value === 'boolean') {
        parts.push(varint(field.number * 8), varint(BigInt(value)));
        continue;
      }
      const content = field.message
        ? toProtobuf(field.message(), value as Fields)
        : Buffer.from(value as string);
      parts.push(varint(field.number * 8 + 2), varint(content.length), content);
    }
  }
  return Buffer.concat(parts);
}

export function toJsonValue(type: AnyMessageType, fields: Fields): object {
  const convert = (field: FieldInfo, value: Value): unknown => {
    if (Array.isArray(value)) return value.map((item) => convert(field, item));
    if (field.message !== undefined) return toJsonValue(field.message(), value as Fields);
    if (field.kind === 'bytes') return Buffer.from(value as string).toString('base64');
    if (field.kind === 'enum') return Number(value);
    return typeof value === 'bigint' ? String(value) : value;
  };
  const present = type.fields.filter(({ name }) => fields[name] !== undefined);
  return Object.fromEntries(
    present.map((field) => [field.name, convert(field, fields[field.name] as Value)]),
  );
}
