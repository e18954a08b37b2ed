// Every object is a header line with the format and the object's own name, a body, and a CRC-32C of both.
// The name inside exposes an object that was renamed or copied from another archive.
import { crc32c } from '@quorate/host';
import { ArchiveError, damaged } from '../archive-error.ts';

export const ARCHIVE_FORMAT = 1;
const CHECKSUM_BYTES = 4;
const MAX_HEADER_BYTES = 512;

/** @param allocate returns a buffer of exactly that size, which may be uninitialized */
export function seal(
  name: string,
  body: readonly Uint8Array[],
  allocate: (sizeBytes: number) => Buffer = Buffer.allocUnsafe,
): Buffer {
  const parts = [Buffer.from(`quorate-archive ${ARCHIVE_FORMAT} ${name}\n`), ...body];
  const bytes = allocate(parts.reduce((sum, { length }) => sum + length, CHECKSUM_BYTES));
  let end = 0;
  for (const part of parts) {
    bytes.set(part, end);
    end += part.length;
  }
  bytes.writeUInt32LE(crc32c(bytes, 0, 0, end) >>> 0, end);
  return bytes;
}

/** @returns the body @throws ArchiveError DAMAGED, NEWER_FORMAT */
export function unseal(name: string, object: Uint8Array): Buffer {
  const bytes = Buffer.from(object.buffer, object.byteOffset, object.length);
  const header = /^quorate-archive (\d+) ([!-~]+)\n/.exec(bytes.toString('latin1', 0, MAX_HEADER_BYTES));
  if (header === null) throw damaged(name, 'is truncated, or is not an archive object');
  if (Number(header[1]) !== ARCHIVE_FORMAT) {
    throw new ArchiveError(
      'NEWER_FORMAT',
      `archive object ${name} has format ${header[1]}, and this version of Quorate reads format ${ARCHIVE_FORMAT}`,
    );
  }
  const end = bytes.length - CHECKSUM_BYTES;
  if (bytes.readUInt32LE(end) !== crc32c(bytes, 0, 0, end) >>> 0) {
    throw damaged(name, 'is truncated or damaged: its checksum does not match');
  }
  if (header[2] !== name) throw damaged(name, `is misplaced: it was written as ${header[2]}`);
  return bytes.subarray(header[0].length, end);
}

/** The fields of a value that may not be an object. */
export const fieldsOf = (value: unknown): Record<string, unknown> => Object(value);

export const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;

export const malformed = (name: string): ArchiveError =>
  damaged(name, 'has a valid checksum but is malformed');

/** @throws ArchiveError DAMAGED */
export function parseJsonBody(name: string, body: Buffer): Record<string, unknown> {
  try {
    return fieldsOf(JSON.parse(body.toString()));
  } catch {
    throw malformed(name);
  }
}
