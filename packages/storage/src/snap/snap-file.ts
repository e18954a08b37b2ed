// The contents of a `.snap` file: snappb.snapshot{crc, data}, where data is a raftpb.Snapshot and crc its CRC-32C.

import { crc32c } from '@quorate/host';
import {
  DecodeError,
  RaftSnapshot,
  SnapFile,
  SnapshotMetadata,
  varintSize,
  writeVarint,
} from '@quorate/proto';
import { SNAP_CHUNK_BYTES } from './limits.ts';

/** Why a snapshot file cannot be used. */
export class SnapFileError extends Error {
  override readonly name = 'SnapFileError';
}

/** @throws SnapFileError if the bytes are not a whole snapshot file */
export function decodeSnapFile(bytes: Uint8Array): RaftSnapshot {
  if (bytes.length === 0) throw new SnapFileError('the file is empty');
  try {
    const file = SnapFile.decode(bytes);
    if (file.data.length === 0 || file.crc === 0) throw new SnapFileError('the file holds no snapshot');
    const crc = crc32c(file.data);
    if (crc !== file.crc) {
      throw new SnapFileError(
        `crc mismatch: recorded ${file.crc.toString(16)}, computed ${crc.toString(16)}`,
      );
    }
    return RaftSnapshot.decode(file.data);
  } catch (error) {
    if (error instanceof DecodeError) throw new SnapFileError(`it cannot be decoded: ${error.message}`);
    throw error;
  }
}

/** A file's head: the CRC and everything in front of the payload. */
export function snapFileHead(crc: number, payloadLength: number): Uint8Array {
  const head: number[] = [0x08];
  const varint = (value: number): void => {
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 128)) head.push((rest % 128) | 0x80);
    head.push(rest);
  };
  varint(crc);
  head.push(0x12);
  varint(payloadLength);
  return Uint8Array.from(head);
}

/** A raftpb.Snapshot{data = 1, metadata = 2} around data that is given in parts, without copying them. */
export function snapshotParts(data: readonly Uint8Array[], metadata: SnapshotMetadata): Uint8Array[] {
  const encoded = SnapshotMetadata.encode(metadata);
  return [
    fieldHead(
      0x0a,
      data.reduce((sum, { length }) => sum + length, 0),
    ),
    ...data,
    fieldHead(0x12, encoded.length),
    encoded,
  ];
}

function fieldHead(tag: number, length: number): Uint8Array {
  const head = Buffer.alloc(1 + varintSize(length), tag);
  writeVarint(head, 1, length);
  return head;
}

/** Regroups parts into chunks of SNAP_CHUNK_BYTES. Each chunk is valid until the next is asked for. */
export function* chunksOf(
  parts: readonly Uint8Array[],
  totalBytes: number,
): Generator<Uint8Array, undefined> {
  const chunk = Buffer.allocUnsafe(Math.min(totalBytes, SNAP_CHUNK_BYTES));
  let length = 0;
  for (const part of parts) {
    for (let from = 0; from < part.length;) {
      const piece = part.subarray(from, from + chunk.length - length);
      chunk.set(piece, length);
      from += piece.length;
      length = (length + piece.length) % chunk.length;
      if (length === 0) yield chunk;
    }
  }
  if (length > 0) yield chunk.subarray(0, length);
}
