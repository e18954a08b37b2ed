/**
 * The JSON form of messages as etcd's gateway speaks it: proto field names, 64-bit integers as strings, bytes in
 * base64, enums by name, zero fields left out. Reading accepts lowerCamel names too, numbers for strings and
 * strings for numbers, enum numbers, null for absent; unknown fields are dropped.
 */

import { jsonString } from '@quorate/base';
import { JsonError, JsonNumber, type JsonValue, parseJson } from './json-parse.ts';
import { JsonText } from './json-text.ts';
import { describeDepthLimit, MAX_DECODE_DEPTH } from './limits.ts';
import type { AnyMessageType, FieldInfo, MessageType, MessageValue } from './runtime/message-type.ts';

/** The maximum number of characters of an invalid value that an error message quotes. */
const QUOTED_CHARS = 50;

/** The JSON text of a message. */
export function toJson<T>(type: MessageType<T>, message: T): string {
  const text = new JsonText();
  writeMessage(text, type, message as MessageValue);
  return text.finish();
}

function writeMessage(text: JsonText, type: AnyMessageType, message: MessageValue): void {
  let isEmpty = true;
  for (const field of type.fields) {
    const value = message[field.property];
    if (isOmitted(field, value)) continue;
    text.ascii(isEmpty ? '{"' : ',"');
    text.ascii(field.name);
    text.ascii('":');
    isEmpty = false;
    if (field.repeated) writeList(text, field, value as unknown[]);
    else writeValue(text, field, value);
  }
  text.ascii(isEmpty ? '{}' : '}');
}

/** @param items not empty */
function writeList(text: JsonText, field: FieldInfo, items: readonly unknown[]): void {
  for (let at = 0; at < items.length; at++) {
    text.ascii(at === 0 ? '[' : ',');
    writeValue(text, field, items[at]);
  }
  text.ascii(']');
}

/** Whether a field has its default value, which JSON and text formats leave out. */
export function isOmitted(field: FieldInfo, value: unknown): boolean {
  if (value === undefined) return true;
  if (field.repeated) return (value as unknown[]).length === 0;
  if (field.presence || field.kind === 'message') return false;
  if (field.kind === 'bytes') return (value as Uint8Array).length === 0;
  return value === 0 || value === 0n || value === '' || value === false;
}

function writeValue(text: JsonText, field: FieldInfo, value: unknown): void {
  switch (field.kind) {
    case 'message':
      writeMessage(text, (field.message as () => AnyMessageType)(), value as MessageValue);
      break;
    case 'enum': {
      const name = field.enum?.names[value as number];
      text.ascii(name === undefined ? String(value) : `"${name}"`);
      break;
    }
    case 'bytes':
      text.ascii('"');
      text.base64(value as Uint8Array);
      text.ascii('"');
      break;
    case 'string':
      text.string(jsonString(value as string));
      break;
    case 'int64':
    case 'uint64':
      text.ascii('"');
      text.ascii(integerText(field, value as number | bigint));
      text.ascii('"');
      break;
    default:
      text.ascii(String(value));
  }
}

/** Formats an integer. A field's maximum value is rounded up to a larger double when decoded, so the result is clamped. */
function integerText(field: FieldInfo, value: number | bigint): string {
  if (typeof value === 'bigint' || Number.isSafeInteger(value)) return String(value);
  const [, most] = RANGES[field.kind] as readonly [bigint, bigint];
  return String(value > most ? most : BigInt(value));
}

/** Reads a message from JSON text; empty text is an empty message. Throws JsonError. */
export function fromJson<T>(type: MessageType<T>, text: string, maxValues?: number): T {
  if (/^[ \t\r\n]*$/.test(text)) return type.create();
  return fromJsonValue(type, parseJson(text, maxValues));
}

/** Reads a message from parsed JSON. Throws JsonError. */
export function fromJsonValue<T>(type: MessageType<T>, value: JsonValue): T {
  return readMessage(type, value, 0) as T;
}

function readMessage(type: AnyMessageType, value: JsonValue, depth: number): unknown {
  if (depth > MAX_DECODE_DEPTH)
    throw new JsonError(`${type.typeName} nests too deeply: ${describeDepthLimit()}`);
  const message = type.create() as MessageValue;
  if (value === null) return message;
  if (!(value instanceof Map)) throw new JsonError(`cannot read ${type.typeName} from ${describe(value)}`);
  for (const field of type.fields) {
    const given = value.get(field.name) ?? value.get(field.jsonName);
    if (given === undefined || given === null) continue;
    if (field.repeated) {
      if (!Array.isArray(given)) throw misfit(type, field, given);
      message[field.property] = given.map((item) => readValue(type, field, item, depth));
      continue;
    }
    if (field.oneof !== undefined && hasOther(type, field, message)) {
      throw new JsonError(`more than one member of ${type.typeName}.${field.oneof} is set`);
    }
    message[field.property] = readValue(type, field, given, depth);
  }
  return message;
}

function hasOther(type: AnyMessageType, field: FieldInfo, message: MessageValue): boolean {
  return type.fields.some(
    (other) => other !== field && other.oneof === field.oneof && message[other.property] !== undefined,
  );
}

function readValue(type: AnyMessageType, field: FieldInfo, value: JsonValue, depth: number): unknown {
  switch (field.kind) {
    case 'message':
      return readMessage((field.message as () => AnyMessageType)(), value, depth + 1);
    case 'bool':
      if (typeof value !== 'boolean') throw misfit(type, field, value);
      return value;
    case 'string':
      if (typeof value !== 'string') throw misfit(type, field, value);
      return value;
    case 'bytes':
      if (typeof value !== 'string') throw misfit(type, field, value);
      return readBase64(type, field, value);
    case 'enum': {
      if (typeof value !== 'string') return Number(readInteger(type, field, value));
      const number = field.enum?.values[value];
      if (number === undefined)
        throw new JsonError(
          `unknown value "${value.slice(0, QUOTED_CHARS)}" for enum ${field.enum?.typeName}`,
        );
      return number;
    }
    default: {
      const integer = readInteger(type, field, value);
      return field.bigint ? integer : Number(integer);
    }
  }
}

const RANGES: Readonly<Record<string, readonly [bigint, bigint]>> = {
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  uint64: [0n, 2n ** 64n - 1n],
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  enum: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
};

/** At most 20 digits, because converting to a bigint takes superlinear time. */
const INTEGER = /^-?\d{1,20}$/;
/** Clients whose numbers are floats send `60.0` or `1e3`, which Go etcd accepts. */
const WHOLE_FLOAT = /^-?\d{1,20}(?:\.\d{1,20})?(?:[eE][+-]?\d{1,3})?$/;

function readInteger(type: AnyMessageType, field: FieldInfo, value: JsonValue): bigint {
  const text = value instanceof JsonNumber ? value.text : typeof value === 'number' ? String(value) : value;
  if (typeof text !== 'string') throw misfit(type, field, value);
  const isPlain = INTEGER.test(text);
  if (!isPlain && !(WHOLE_FLOAT.test(text) && Number.isSafeInteger(Number(text))))
    throw misfit(type, field, value);
  const integer = BigInt(isPlain ? text : Number(text));
  const [least, most] = RANGES[field.kind] as readonly [bigint, bigint];
  if (integer < least || integer > most) throw misfit(type, field, value);
  return integer;
}

function readBase64(type: AnyMessageType, field: FieldInfo, value: string): Uint8Array {
  // MIME encoders insert line breaks, and Go ignores them.
  const text = value.includes('\n') || value.includes('\r') ? withoutLineBreaks(value) : value;
  const body = text.slice(0, text.length - (text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0));
  const wellFormed = /^(?:[A-Za-z0-9+/]*|[A-Za-z0-9_-]*)$/.test(body) && body.length % 4 !== 1;
  const padded = text.length === body.length || text.length % 4 === 0;
  if (!wellFormed || !padded) {
    throw new JsonError(`illegal base64 data for ${type.typeName}.${field.name}`);
  }
  return Buffer.from(body, 'base64');
}

/** A loop, because `replace` is slow for millions of matches. */
function withoutLineBreaks(text: string): string {
  const bytes = Buffer.from(text);
  let length = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at] as number;
    if (byte !== 0x0a && byte !== 0x0d) bytes[length++] = byte;
  }
  return bytes.toString('latin1', 0, length);
}

function misfit(type: AnyMessageType, field: FieldInfo, value: JsonValue): JsonError {
  return new JsonError(`cannot read ${type.typeName}.${field.name} (${field.kind}) from ${describe(value)}`);
}

function describe(value: JsonValue): string {
  if (value === null) return 'null';
  if (value instanceof JsonNumber) return `number ${value.text.slice(0, QUOTED_CHARS)}`;
  if (value instanceof Map) return 'an object';
  if (Array.isArray(value)) return 'an array';
  return `${typeof value} ${JSON.stringify(typeof value === 'string' ? value.slice(0, QUOTED_CHARS) : value)}`;
}
