// The frames of Kubernetes' storage compression (KEP-6264): a magic number, the algorithm, a CRC-32C of the other bytes, and a body.
import { Inflate } from 'fflate/browser';
import { type Bytes, fromArray, toArray } from '../bytes.ts';
import { DecodeError, MAX_DECOMPRESSED_BYTES } from './limits.ts';

const [ALGORITHM_AT, CHECKSUM_AT, BODY_AT] = [4, 5, 9];
const [UNCOMPRESSED, DEFLATE] = [0, 1];
/** The output is measured after each piece of input, which can grow about a thousandfold. */
const PIECE_BYTES = 16 * 1024;

const tooLarge = (): DecodeError =>
  new DecodeError(`it is larger than ${MAX_DECOMPRESSED_BYTES} bytes when decompressed`);
const damaged = (): DecodeError => new DecodeError('its compressed data is truncated or damaged');

/** The native implementation is not available in a browser. */
export function crc32c(bytes: Bytes): number {
  let crc = -1;
  for (let at = 0; at < bytes.length; at++) {
    crc ^= bytes.charCodeAt(at);
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (-(crc & 1) & 0x82f6_3b78);
  }
  return ~crc >>> 0;
}

/** @throws DecodeError */
export function decompress(frame: Bytes): Bytes {
  const body = frame.slice(BODY_AT);
  if (body.length > MAX_DECOMPRESSED_BYTES) throw tooLarge();
  if (frame.length < BODY_AT) throw damaged();
  const checksum = new DataView(toArray(frame.slice(CHECKSUM_AT, BODY_AT)).buffer).getUint32(0, true);
  if (checksum !== crc32c(frame.slice(0, CHECKSUM_AT) + body)) throw damaged();
  const algorithm = frame.charCodeAt(ALGORITHM_AT);
  if (algorithm === UNCOMPRESSED) return body;
  if (algorithm !== DEFLATE) throw new DecodeError(`its compression algorithm ${algorithm} is unknown`);
  // The body starts with the decompressed length, as a varint.
  const [varint = ''] = /^[\x80-\xff]{0,4}[^\x80-\xff]/.exec(body) ?? [];
  const length = toArray(varint).reduceRight((sum, byte) => sum * 128 + (byte & 0x7f), 0);
  if (length > MAX_DECOMPRESSED_BYTES) throw tooLarge();
  return inflate(toArray(body.slice(varint.length)), length);
}

function inflate(input: Uint8Array, length: number): Bytes {
  let output = '';
  const inflater = new Inflate((piece) => {
    if (output.length + piece.length > length) throw damaged();
    output += fromArray(piece);
  });
  try {
    for (let at = 0; at < input.length; at += PIECE_BYTES)
      inflater.push(input.subarray(at, at + PIECE_BYTES), at + PIECE_BYTES >= input.length);
  } catch {
    throw damaged();
  }
  if (output.length !== length) throw damaged();
  return output;
}
