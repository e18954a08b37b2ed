// Turns a stored message into the object that the API server would send as JSON. A field that the schema table lacks, or that
// does not have the type given there, appears under its field number.
import { type Bytes, toEditableText } from '../bytes.ts';
import { type Budget, MAX_UNKNOWN_DEPTH } from './limits.ts';
import { type FieldSchema, type Schema, schemaOf } from './schema.ts';
import { type Mapping, readJson, type Tree, textOf } from './tree.ts';
import { bytesAt, integerAt, readFields, type WireField } from './wire.ts';

type WireValue = WireField['value'];

function append<Key>(lists: Map<Key, Tree>, key: Key, item: Tree): void {
  const list = lists.get(key);
  if (Array.isArray(list)) list.push(item);
  else lists.set(key, list === undefined ? [item] : [list, item]);
}

/** Adds an unknown field. It becomes a list only when its number occurs again. */
function addUnknown(mapping: Mapping, number: number, item: Tree): void {
  if (mapping.has(number)) append(mapping, number, item);
  else mapping.set(number, item);
}

function timeOf(fields: readonly WireField[], type: string): Tree | undefined {
  if (fields.length === 0) return null;
  const [date, nanos] = [new Date(Number(integerAt(fields, 1)) * 1000), integerAt(fields, 2)];
  if (Number.isNaN(date.getTime()) || nanos < 0 || nanos >= 1e9) return undefined;
  return date
    .toISOString()
    .replace('.000', type === 'time' ? '' : `.${String(nanos / 1000n).padStart(6, '0')}`);
}

/** Its methods return undefined for bytes that do not fit the type, and throw DecodeError when the budget is spent. */
export class MessageReader {
  readonly #budget: Budget;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  message(bytes: Bytes, schema: Schema, depth: number): Mapping | undefined {
    const fields = this.#fields(bytes, depth);
    if (fields === undefined) return undefined;
    const mapping: Mapping = new Map();
    for (const field of fields) {
      const known = schema.get(field.number);
      if (known === undefined || !this.#add(mapping, known, field, depth + 1))
        addUnknown(mapping, field.number, this.#unknown(field.value, 0));
    }
    for (const { name, rule } of schema.values())
      if (rule === '!' && !mapping.has(name)) mapping.set(name, null);
    return mapping;
  }

  #fields(value: WireValue, depth: number): WireField[] | undefined {
    const fields = typeof value === 'string' ? readFields(value) : undefined;
    this.#budget.spend(fields?.length ?? 0, depth);
    return fields;
  }

  #add(mapping: Mapping, { name, rule, shape, type }: FieldSchema, field: WireField, depth: number): boolean {
    if (shape === '{}') {
      const entry = this.#fields(field.value, depth);
      const item =
        entry && this.#value(entry.findLast(({ number }) => number === 2)?.value ?? '', type, depth);
      if (item === undefined) return false;
      const earlier = mapping.get(name);
      mapping.set(name, (earlier instanceof Map ? earlier : new Map()).set(textOf(bytesAt(entry, 1)), item));
      return true;
    }
    const item = this.#value(field.value, type, depth);
    if (item === undefined) return false;
    if (shape === '[]') append(mapping, name, item);
    else if (name === '' && item instanceof Map) {
      // The unknown fields of an inlined message stay nested under its field number, so that they cannot collide with the
      // parent's.
      const unknown = [...item].filter(([key]) => typeof key === 'number');
      for (const [key, value] of item) if (typeof key === 'string') mapping.set(key, value);
      if (unknown.length > 0) addUnknown(mapping, field.number, new Map(unknown));
    } else if (rule !== '?' || (item instanceof Map ? item.size > 0 : item)) mapping.set(name, item);
    return true;
  }

  #value(value: WireValue, type: string, depth: number): Tree | undefined {
    if (typeof value === 'bigint') return type === 'int' ? value : type === 'bool' ? value !== 0n : undefined;
    if (type === 'string') return textOf(value);
    if (type === 'bytes') return btoa(value);
    if (type.includes('.')) return this.message(value, schemaOf(type), depth);
    const fields = this.#fields(value, depth);
    if (fields === undefined) return undefined;
    switch (type) {
      case 'time':
      case 'microtime':
        return timeOf(fields, type);
      case 'quantity':
        return textOf(bytesAt(fields, 1)) || '0';
      case 'intstr':
        return integerAt(fields, 1) === 0n ? integerAt(fields, 2) : textOf(bytesAt(fields, 3));
      case 'strings':
        return fields.map((field) => textOf(String(field.value)));
      case 'json':
        return readJson(bytesAt(fields, 1) || 'null', this.#budget, depth);
      default:
        return undefined;
    }
  }

  /**
   * Guesses whether an unknown field is a message, text or bytes. Short text often parses as a message too, so text counts as a
   * message only if it starts with a line feed, which is the tag of field 1.
   */
  #unknown(value: WireValue, depth: number): Tree {
    if (typeof value === 'bigint') return value;
    const isText = toEditableText(value) !== undefined;
    const mayBeMessage = depth < MAX_UNKNOWN_DEPTH && (!isText || value.startsWith('\n'));
    const fields = mayBeMessage ? this.#fields(value, depth) : undefined;
    if (fields === undefined) return isText ? textOf(value) : btoa(value);
    const mapping: Mapping = new Map();
    for (const field of fields) addUnknown(mapping, field.number, this.#unknown(field.value, depth + 1));
    return mapping;
  }
}
