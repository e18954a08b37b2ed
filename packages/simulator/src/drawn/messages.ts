// Converts between the model's plain messages and those of the gRPC API.
import {
  type AnyMessageType,
  type MessageValue,
  type MethodInfo,
  type RangeStreamResponse,
  services,
} from '@quorate/proto';
import type { Plain } from '../model/expected.ts';
import type { V3Method } from '../model/model.ts';

const METHODS = { ...services.KV, ...services.Lease, ...services.Auth };

export function methodNamed(name: V3Method): MethodInfo<MessageValue, MessageValue> {
  return METHODS[name] as never;
}

/** The result shares no memory with the message. */
export function toPlain<T>(message: T): Plain<T>;
export function toPlain(value: unknown): unknown {
  if (typeof value !== 'object') return value;
  if (value instanceof Uint8Array)
    return value.length === 0
      ? ''
      : Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1');
  if (Array.isArray(value)) return value.map(toPlain);
  const plain: MessageValue = { ...value };
  for (const name in plain) if (typeof plain[name] === 'object') plain[name] = toPlain(plain[name]);
  return plain;
}

export function fromPlain<T>(type: AnyMessageType & { create(): T }, plain: object): T {
  const result = type.create() as MessageValue;
  for (const { property, kind, message } of type.fields) {
    const convert = (item: unknown): unknown => {
      if (message !== undefined) return fromPlain(message(), item as object);
      return kind === 'bytes' ? Buffer.from(item as string, 'latin1') : item;
    };
    const value = (plain as MessageValue)[property];
    if (value !== undefined) result[property] = Array.isArray(value) ? value.map(convert) : convert(value);
  }
  return result as T;
}

/** The last chunk has the header, `more` and `count`. */
export function mergeChunks(chunks: readonly RangeStreamResponse[]): MessageValue {
  return {
    ...chunks.at(-1)?.rangeResponse,
    kvs: chunks.flatMap(({ rangeResponse }) => rangeResponse?.kvs ?? []),
  };
}
