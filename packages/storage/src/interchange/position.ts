// A store's position in the log: the two records of the bucket `meta` that identify the last applied entry.

/** Keys in the bucket `meta`. */
export const consistentIndexKey: Uint8Array = Buffer.from('consistent_index');
export const termKey: Uint8Array = Buffer.from('term');
export const confStateKey: Uint8Array = Buffer.from('confState');
export const scheduledCompactKey: Uint8Array = Buffer.from('scheduledCompactRev');

/** The position of an entry in the log. `term` is 0 in stores of Go etcd before 3.5, which did not persist it. */
export interface StorePosition {
  readonly index: number;
  readonly term: number;
}

/** 8 bytes, big-endian. */
export function encodePositionNumber(value: number): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}

/** Returns 0 if the record is missing or too short, as etcd does. */
export function decodePositionNumber(bytes: Uint8Array | undefined): number {
  if (bytes === undefined || bytes.length < 8) return 0;
  return Number(Buffer.from(bytes.buffer, bytes.byteOffset, 8).readBigUInt64BE());
}

/** Reads the position. `meta` looks up a key in the bucket `meta`. */
export function readPosition(meta: (key: Uint8Array) => Uint8Array | undefined): StorePosition {
  return {
    index: decodePositionNumber(meta(consistentIndexKey)),
    term: decodePositionNumber(meta(termKey)),
  };
}
