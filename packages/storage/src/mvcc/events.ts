// One change as watchers see it. It is created once and shared by all watchers, and is encoded on first use.
// mvccpb.Event{EventType type=1; KeyValue kv=2; KeyValue prev_kv=3}
import { type Allocator, assert, copyBytes, keyFromLatin1 } from '@quorate/base';
import { varintSize, writeVarint } from '@quorate/proto';
import { encodeKeyValue } from './key-value.ts';
import { EventType, type WatchEvent } from './types.ts';

const TAG_TYPE = 0x08;
const TAG_KV = 0x12;
const TAG_PREV_KV = 0x1a;
/** WatchResponse.events = 11 */
const TAG_EVENTS = 0x5a;
const noBytes = new Uint8Array(0);

/** Finds the encoded KeyValue a key had before a revision, or undefined. */
export type PreviousReader = (
  key: Uint8Array,
  beforeRevision: number,
  memory?: Allocator,
) => Uint8Array | undefined;

export class StoredEvent implements WatchEvent {
  readonly type: EventType;
  /** The key as a Latin-1 string, the form in which it is matched against watchers. */
  readonly key: string;
  readonly modRevision: number;
  readonly version: number;
  /** Undefined once borrowed bytes were returned. */
  private record: Uint8Array | undefined;
  /** Null until it is read. */
  private previousRecord: Uint8Array | undefined | null = null;
  /** The allocator for the previous record. It is set only while both records are borrowed. */
  private memory: Allocator | undefined = undefined;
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
    this.record = kv;
    this.previous = previous;
    this.plain = undefined;
    this.withPrev = undefined;
  }

  get kv(): Uint8Array {
    assert(this.record !== undefined, 'a borrowed event is not used after its delivery');
    return this.record;
  }

  get prevKv(): Uint8Array | undefined {
    if (this.previousRecord === null) {
      // As in etcd, a create event has no prev_kv, even if the same txn deleted the key first.
      const isCreation = this.type === EventType.put && this.version === 1;
      this.previousRecord = isCreation
        ? undefined
        : this.previous(keyFromLatin1(this.key), this.modRevision, this.memory);
    }
    return this.previousRecord;
  }

  /** The size of the records that it has read so far. */
  get recordBytes(): number {
    return this.kv.length + (this.previousRecord?.length ?? 0);
  }

  get encoded(): Uint8Array {
    this.plain ??= encodeEvent(this, undefined);
    return this.plain;
  }

  get encodedWithPrev(): Uint8Array {
    this.withPrev ??= this.prevKv === undefined ? this.encoded : encodeEvent(this, this.prevKv);
    return this.withPrev;
  }

  /** Declares that the records are valid only until `endBorrowing`. */
  beginBorrowing(memory: Allocator): void {
    this.memory = memory;
  }

  /** Copies borrowed records, so that the event stays valid. */
  keep(): void {
    if (this.memory === undefined) return;
    this.memory = undefined;
    this.record = copyBytes(this.kv);
    this.previousRecord &&= copyBytes(this.previousRecord);
  }

  /** Unless the event was kept, any later use fails instead of reading another key's bytes. */
  endBorrowing(): void {
    if (this.memory === undefined) return;
    this.record = undefined;
    this.previousRecord = undefined;
  }
}

/** Copies the records that the events borrow. @returns the size of all their records */
export function keepEvents(events: readonly WatchEvent[]): number {
  let bytes = 0;
  for (const event of events) {
    if (event instanceof StoredEvent) {
      event.keep();
      bytes += event.recordBytes;
    } else bytes += event.encodedWithPrev.length;
  }
  return bytes;
}

/** The kv of a deletion: nothing but key and revision. */
export function deletionKeyValue(key: Uint8Array, revision: number): Uint8Array {
  return encodeKeyValue(key, 0, revision, 0, noBytes, 0n);
}

/** The length of `event.encoded` or `event.encodedWithPrev`, without making it. */
function eventSize(event: WatchEvent, withPrev: boolean): number {
  if (event instanceof StoredEvent) return fieldsSize(event, withPrev ? event.prevKv : undefined);
  return (withPrev ? event.encodedWithPrev : event.encoded).length;
}

/** The bytes that an event or a run takes in a WatchResponse. */
export function eventFieldSize(event: WatchEvent, withPrev: boolean): number {
  const length = eventSize(event, withPrev);
  return event.runLength === undefined ? 1 + varintSize(length) + length : length;
}

/** Writes the bytes that `eventFieldSize` counts. @returns the offset after them */
export function writeEventField(
  event: WatchEvent,
  withPrev: boolean,
  bytes: Uint8Array,
  start: number,
): number {
  let at = start;
  if (event.runLength === undefined) {
    bytes[at] = TAG_EVENTS;
    at = writeVarint(bytes, at + 1, eventSize(event, withPrev));
  }
  if (event instanceof StoredEvent) return writeFields(event, withPrev ? event.prevKv : undefined, bytes, at);
  const encoded = withPrev ? event.encodedWithPrev : event.encoded;
  bytes.set(encoded, at);
  return at + encoded.length;
}

function encodeEvent(event: StoredEvent, previous: Uint8Array | undefined): Uint8Array {
  const bytes = Buffer.allocUnsafe(fieldsSize(event, previous));
  writeFields(event, previous, bytes, 0);
  return bytes;
}

function fieldsSize({ type, kv }: StoredEvent, previous: Uint8Array | undefined): number {
  return (
    (type === EventType.put ? 0 : 2) + fieldSize(kv) + (previous === undefined ? 0 : fieldSize(previous))
  );
}

function writeFields(
  { type, kv }: StoredEvent,
  previous: Uint8Array | undefined,
  bytes: Uint8Array,
  start: number,
): number {
  let at = start;
  if (type !== EventType.put) {
    bytes[at++] = TAG_TYPE;
    bytes[at++] = type;
  }
  at = writeField(bytes, at, TAG_KV, kv);
  return previous === undefined ? at : writeField(bytes, at, TAG_PREV_KV, previous);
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
