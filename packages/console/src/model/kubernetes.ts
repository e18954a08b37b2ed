// Shows the values that Kubernetes stores. Built-in kinds are Protocol Buffers in an envelope that names the kind. Their
// schemas are not available, so fields appear by number, and their types are guessed from the wire format.
import { type Bytes, escapeBytes, toEditableText } from '@quorate/admin';
import type { JsonToken } from './json.ts';

const MAGIC = 'k8s\0';
const MAX_DEPTH = 24;
/** Numbers in this range, 2001 to 2100, are taken for Unix times. */
const TIME_SECONDS = [1_000_000_000n, 4_102_444_800n] as const;
/** Every kind starts with the same metadata. */
const METADATA_NAMES: Readonly<Record<number, string>> = {
  1: 'name',
  2: 'generateName',
  3: 'namespace',
  5: 'uid',
  6: 'resourceVersion',
  7: 'generation',
  8: 'creationTimestamp',
  9: 'deletionTimestamp',
  11: 'labels',
  12: 'annotations',
  13: 'ownerReferences',
  14: 'finalizers',
  17: 'managedFields',
};

interface Field {
  readonly number: number;
  readonly value: bigint | Bytes;
}

/** Undefined unless all of the bytes are a message. Kubernetes uses only varint and length-delimited fields. */
function readFields(bytes: Bytes): Field[] | undefined {
  const fields: Field[] = [];
  let at = 0;
  const readVarint = (): bigint | undefined => {
    for (let value = 0n, shift = 0n; at < bytes.length && shift < 70n; shift += 7n) {
      const byte = bytes.charCodeAt(at++);
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    return undefined;
  };
  while (at < bytes.length) {
    const [tag = 0n, value] = [readVarint(), readVarint()];
    const [number, wireType] = [Number(tag >> 3n), tag & 7n];
    if (value === undefined || number === 0) return undefined;
    if (wireType === 0n) fields.push({ number, value: BigInt.asIntN(64, value) });
    else if (wireType === 2n && value <= bytes.length - at) {
      fields.push({ number, value: bytes.slice(at, at + Number(value)) });
      at += Number(value);
    } else return undefined;
  }
  return fields;
}

function bytesAt(fields: readonly Field[] | undefined, wanted: number): Bytes | undefined {
  const value = fields?.find(({ number }) => number === wanted)?.value;
  return typeof value === 'string' ? value : undefined;
}

/** Short text often parses as a message too. A message that is also text starts with field 1, whose tag is a line feed. */
function asMessage(bytes: Bytes): Field[] | undefined {
  return bytes.startsWith('\n') || toEditableText(bytes) === undefined ? readFields(bytes) : undefined;
}

function asTime([seconds, nanos, ...rest]: readonly Field[]): string | undefined {
  if (seconds?.number !== 1 || typeof seconds.value !== 'bigint' || rest.length > 0) return undefined;
  if (nanos !== undefined && (nanos.number !== 2 || typeof nanos.value !== 'bigint')) return undefined;
  if (seconds.value < TIME_SECONDS[0] || seconds.value > TIME_SECONDS[1]) return undefined;
  const fraction = nanos?.value ? `.${String(nanos.value).padStart(9, '0').replace(/0+$/, '')}` : '';
  return new Date(Number(seconds.value) * 1000).toISOString().replace('.000', fraction);
}

function* describeFields(fields: readonly Field[], depth: number, isMetadata = false): Generator<JsonToken> {
  const indent = `\n${'  '.repeat(depth)}`;
  const text = (bytes: Bytes): JsonToken => {
    const lines = toEditableText(bytes) === undefined ? [bytes] : bytes.replace(/\n$/, '').split('\n');
    const separator = lines.length > 1 ? `${indent}  ` : ' ';
    return { kind: 'string', text: separator + lines.map(escapeBytes).join(separator) };
  };
  for (const { number, value } of fields) {
    // Kubernetes writes unset strings and structures too.
    if (value === '') continue;
    const isObjectMetadata = depth === 0 && number === 1;
    const name = isObjectMetadata ? 'metadata' : isMetadata ? METADATA_NAMES[number] : undefined;
    yield { kind: 'name', text: `${indent}${name ?? number}` };
    yield { kind: 'punctuation', text: ':' };
    if (typeof value === 'bigint') {
      yield { kind: 'literal', text: ` ${value}` };
      continue;
    }
    const message = depth < MAX_DEPTH ? asMessage(value) : undefined;
    const time = message && asTime(message);
    if (message === undefined) yield text(value);
    else if (time !== undefined) yield { kind: 'literal', text: ` ${time}` };
    else if (name === 'labels' || name === 'annotations')
      yield text(`${bytesAt(message, 1) ?? ''}=${bytesAt(message, 2) ?? ''}`);
    else yield* describeFields(message, depth + 1, isObjectMetadata);
  }
}

const envelopeOf = (value: Bytes): Field[] | undefined =>
  value.startsWith(MAGIC) ? readFields(value.slice(MAGIC.length)) : undefined;

/** The object's fields, indented. Undefined if the value is not a Kubernetes object in Protocol Buffers. */
export function kubernetesFields(value: Bytes): JsonToken[] | undefined {
  const object = bytesAt(envelopeOf(value), 2);
  const fields = object === undefined ? undefined : readFields(object);
  return (
    fields &&
    [...describeFields(fields, 0)].map((token, at) =>
      at > 0 ? token : { ...token, text: token.text.slice(1) },
    )
  );
}

/** Such as `Deployment (apps/v1)`. Undefined for a value that is not from Kubernetes. */
export function kubernetesKind(value: Bytes): string | undefined {
  const provider = /^k8s:enc:(\w+):/.exec(value)?.[1];
  if (provider !== undefined) return `Encrypted (${provider})`;
  const type = readFields(bytesAt(envelopeOf(value), 1) ?? '');
  const { apiVersion = bytesAt(type, 1), kind = bytesAt(type, 2) } = customResource(value);
  if (typeof apiVersion !== 'string' || typeof kind !== 'string') return undefined;
  return escapeBytes(`${kind} (${apiVersion})`);
}

/** Custom resources are stored as JSON. */
function customResource(value: Bytes): { readonly apiVersion?: unknown; readonly kind?: unknown } {
  try {
    return value.startsWith('{') ? JSON.parse(value) : {};
  } catch {
    return {};
  }
}
