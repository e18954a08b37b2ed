/** A value that is written later, perhaps many times. It is encoded at once, so the caller may go on to change its object. */
import { isUint8Array } from 'node:util/types';
import type { Codec } from '../keyspace/codec.ts';
import { isRecoverable } from './acquire.ts';

/** Returns the bytes, or throws the codec's error. */
export type CapturedValue = () => Promise<Uint8Array>;

export function capture<Input>(codec: Codec<unknown, Input>, value: Input, key: Uint8Array): CapturedValue {
  // Copy a byte array, because the codecs return it as it is. Buffer's own `slice` would not copy it.
  const input = isUint8Array(value) ? (Uint8Array.prototype.slice.call(value) as Input) : value;
  let bytes = codec.encode(input, key);
  bytes.catch(() => {});
  return () => {
    // A schema may read from the cluster, and an outage must not make the value invalid for good.
    bytes = bytes.catch((error: unknown) => {
      if (!isRecoverable(error)) throw error;
      return codec.encode(input, key);
    });
    return bytes;
  };
}

export const capturedCodec: Codec<Uint8Array, CapturedValue> = {
  encode: (value) => value(),
  decode: async (bytes) => bytes,
};
