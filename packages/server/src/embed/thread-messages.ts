// The messages between an application's thread and its member's thread. The application sends only `stop`.
import { FatalError } from '@quorate/base';
import { type ServerConfig, SettingsError } from '../config/index.ts';
import type { LogFields, Logger } from '../contracts/logger.ts';
import { WrongHistoryError, type WrongHistoryReason } from '../state/membership/wrong-history.ts';

export const PAIR_STATES = [undefined, 'protected', 'alone', 'unprotected'] as const;

export interface ThreadData {
  readonly config: ServerConfig;
  readonly hasLogger: boolean;
  /** Shared memory, so that it is current even in a blocked application. Its one element is 1 on the leader. */
  readonly leadership: Int32Array;
  /** Shared too. Its one element is an index into `PAIR_STATES`. */
  readonly pairState: Int32Array;
}

export type ThreadMessage =
  | {
      readonly kind: 'log';
      readonly level: keyof Logger;
      readonly message: string;
      readonly fields: LogFields | undefined;
    }
  | { readonly kind: 'started' }
  | { readonly kind: 'fatal'; readonly error: PackedError }
  /** The last message. It has an error if the start or the stop failed. */
  | { readonly kind: 'ended'; readonly error?: PackedError };

/** Cloning an error would drop its class and its properties. */
export interface PackedError {
  readonly name: string;
  readonly message: string;
  readonly stack: string;
  readonly historyReason: WrongHistoryReason | undefined;
  readonly properties: Readonly<Record<string, unknown>>;
  readonly cause: PackedError | undefined;
}

export function packError(thrown: unknown): PackedError {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  return {
    name: error.name,
    message: error.message,
    stack: error.stack ?? String(error),
    historyReason: error instanceof WrongHistoryError ? error.reason : undefined,
    properties: Object.fromEntries(Object.entries(error).filter(([, value]) => Object(value) !== value)),
    cause: error.cause === undefined ? undefined : packError(error.cause),
  };
}

export function unpackError({ name, message, stack, historyReason, properties, cause }: PackedError): Error {
  const Class = name === 'FatalError' ? FatalError : name === 'SettingsError' ? SettingsError : Error;
  const error =
    historyReason === undefined ? new Class(message) : new WrongHistoryError(historyReason, message);
  return Object.assign(error, properties, { name, stack }, cause && { cause: unpackError(cause) });
}
