/** A value that is written later, perhaps many times. It is encoded at once, so it survives an invalid change to the caller's object. */
import { isUint8Array } from 'node:util/types';
import type { Codec } from '../keyspace/codec.ts';
import { isRecoverable } from './acquire.ts';

export interface CapturedValue {
  /** Returns the bytes, or throws the codec's error. */
  bytes: () => Promise<Uint8Array>;
  /** Captures the caller's object as it is now. */
  recapture(): CapturedValue;
}

export function capture<Input>(codec: Codec<unknown, Input>, value: Input, key: Uint8Array): CapturedValue {
  // Copy a byte array, because the codecs return it as it is. Buffer's own `slice` would not copy it.
  const input = isUint8Array(value) ? (Uint8Array.prototype.slice.call(value) as Input) : value;
  let bytes = codec.encode(input, key);
  bytes.catch(() => {});
  return {
    bytes() {
      // A schema may read from the cluster, and an outage must not make the value invalid for good.
      bytes = bytes.catch((error: unknown) => {
        if (!isRecoverable(error)) throw error;
        return codec.encode(input, key);
      });
      return bytes;
    },
    recapture: () => capture(codec, value, key),
  };
}

/** Whether `earlier` is valid, and `later` is invalid or has other bytes. */
export async function hasChanged(earlier: CapturedValue, later: CapturedValue): Promise<boolean> {
  const [before, after] = await Promise.allSettled([earlier.bytes(), later.bytes()]);
  if (before.status === 'rejected') return false;
  return after.status === 'rejected' || Buffer.compare(before.value, after.value) !== 0;
}

export const capturedCodec: Codec<Uint8Array, CapturedValue> = {
  encode: (value) => value.bytes(),
  decode: async (bytes) => bytes,
};
