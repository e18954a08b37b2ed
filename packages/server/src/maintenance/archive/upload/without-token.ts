// Removes the secrets from a login's entry before it is archived. A restore keeps no tokens, so it does not need them.
import { crc32c } from '@quorate/host';
import { InternalRaftRequest } from '@quorate/proto';
import { type Entry, EntryType } from '@quorate/raft';
import { decodeAuthEntry } from '../../../state/apply/entry-passwords.ts';

/** The tag of a `fixed32` field that no release defines (9999), so that every decoder skips it. */
const FILLER_TAG = Uint8Array.of(0xfd, 0xf0, 0x04);
/** CRC-32C's polynomial, reflected. */
const POLYNOMIAL = 0x82f63b78;

/**
 * The result keeps the entry's CRC-32C, from which fingerprints are made. Members and objects with and without tokens then still
 * agree on which log they hold. That checksum reveals at most 32 of a token's 91 random bits.
 */
export function withoutToken(entry: Entry): Entry {
  const request = entry.type === EntryType.EntryNormal ? decodeAuthEntry(entry.data) : undefined;
  if (request?.authenticate === undefined) return entry;
  const authenticate = { name: request.authenticate.name, password: '', simpleToken: '' };
  const start = Buffer.concat([InternalRaftRequest.encode({ ...request, authenticate }), FILLER_TAG]);
  return { ...entry, data: Buffer.concat([start, bytesThatReach(crc32c(entry.data), crc32c(start))]) };
}

/** The four bytes that turn the checksum `current` into `wanted`, found by running the CRC backwards over them. */
function bytesThatReach(wanted: number, current: number): Buffer {
  let state = ~wanted;
  for (let bit = 0; bit < 32; bit++) state = state < 0 ? ((state ^ POLYNOMIAL) << 1) | 1 : state << 1;
  const bytes = Buffer.alloc(4);
  bytes.writeInt32LE(state ^ ~current);
  return bytes;
}
