// One change as watchers see it. Made once per change, shared by all watchers; encodings are made when first asked for.
// mvccpb.Event{EventType type=1; KeyValue kv=2; KeyValue prev_kv=3}
import { keyFromLatin1 } from '@quorate/base';
import { varintSize, writeVarint } from '@quorate/proto';
import { encodeKeyValue } from './key-value.ts';
import { EventType, type WatchEvent } from './types.ts';

const TAG_TYPE = 0x08;
const TAG_KV = 0x12;
const TAG_PREV_KV = 0x1a;
const noBytes = new Uint8Array(0);

/** Finds the encoded KeyValue a key had before a revision, or undefined. */
export type PreviousReader = (key: Uint8Array, beforeRevision: number) => Uint8Array | undefined;

export class StoredEvent implements WatchEvent {
  readonly type: EventType;
  /** In Latin-1, as watchers are matched. */
  readonly key: string;
  readonly modRevision: number;
  readonly version: number;
  readonly kv: Uint8Array;
  private readonly previous: PreviousReader;
  private plain: Uint8Array | undefined;
  private withPrev: Uint8Array | undefined;

  constructor(
    type: EventType,
    key: string,
    modRevision: number,
    version: number,
    kv: Uint8Array,
    previous: PreviousReader,
  ) {
    this.type = type;
    this.key = key;
    this.modRevision = modRevision;
    this.version = version;
    this.kv = kv;
    this.previous = previous;
    this.plain = undefined;
    this.withPrev = undefined;
  }

  get encoded(): Uint8Array {
    this.plain ??= encodeEvent(this, undefined);
    return this.plain;
  }

  get encodedWithPrev(): Uint8Array {
    if (this.withPrev === undefined) {
      // As in etcd, a create event has no prev_kv, even if the same txn deleted the key first.
      const isCreation = this.type === EventType.put && this.version === 1;
      const previous = isCreation ? undefined : this.previous(keyFromLatin1(this.key), this.modRevision);
      this.withPrev = previous === undefined ? this.encoded : encodeEvent(this, previous);
    }
    return this.withPrev;
  }
}

/** The kv of a deletion: nothing but key and revision. */
export function deletionKeyValue(key: Uint8Array, revision: number): Uint8Array {
  return encodeKeyValue(key, 0, revision, 0, noBytes, 0n);
}

/** The length of `event.encoded`, without making it. Not for runs. */
export function plainEventSize({ type, kv }: Pick<WatchEvent, 'type' | 'kv'>): number {
  return (type === EventType.put ? 0 : 2) + fieldSize(kv);
}

/** Writes the bytes of `event.encoded`. Not for runs. @returns the offset after them */
export function writePlainEvent(
  { type, kv }: Pick<WatchEvent, 'type' | 'kv'>,
  bytes: Uint8Array,
  at: number,
): number {
  if (type === EventType.put) return writeField(bytes, at, TAG_KV, kv);
  bytes[at] = TAG_TYPE;
  bytes[at + 1] = type;
  return writeField(bytes, at + 2, TAG_KV, kv);
}

function encodeEvent(event: StoredEvent, previous: Uint8Array | undefined): Uint8Array {
  const bytes = Buffer.allocUnsafe(
    plainEventSize(event) + (previous === undefined ? 0 : fieldSize(previous)),
  );
  const at = writePlainEvent(event, bytes, 0);
  if (previous !== undefined) writeField(bytes, at, TAG_PREV_KV, previous);
  return bytes;
}

function fieldSize({ length }: Uint8Array): number {
  return 1 + varintSize(length) + length;
}

function writeField(bytes: Uint8Array, at: number, tag: number, value: Uint8Array): number {
  bytes[at] = tag;
  const start = writeVarint(bytes, at + 1, value.length);
  bytes.set(value, start);
  return start + value.length;
}
