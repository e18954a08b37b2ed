// bcrypt on libuv's threads, behind a bounded queue. The v2 and v3 APIs of a member share one instance.

import { availableParallelism } from 'node:os';
import type * as Bcrypt from '@node-rs/bcrypt';
import {
  BoundedQueue,
  EtcdError,
  errors,
  FatalError,
  GrpcCode,
  tunable,
  withSmallArenas,
} from '@quorate/base';
import { loadLibrary } from '@quorate/host';
import { DEFAULT_BCRYPT_COST, MAX_PASSWORD_BYTES, MAX_RUNNING_HASHES, MAX_WAITING_HASHES } from './limits.ts';

export const passwordTooLong = new EtcdError(
  GrpcCode.InvalidArgument,
  `bcrypt: password length exceeds ${MAX_PASSWORD_BYTES} bytes`,
);
export const tooManyPasswordChecks = new EtcdError(
  GrpcCode.ResourceExhausted,
  `etcdserver: ${MAX_WAITING_HASHES} password checks are already waiting; retry later`,
);
const bcryptUnavailable = new EtcdError(
  GrpcCode.Internal,
  'etcdserver: passwords are unavailable because this member cannot load the addon @node-rs/bcrypt; reinstall it for this platform',
);

/** The request on whose behalf work is queued. Work for a cancelled request is skipped. */
export interface Cancellable {
  readonly cancelled: boolean;
  /** Schedules this request's password checks fairly among callers. Without it, checks wait in the order of their arrival. */
  readonly inTurn?: InTurn | undefined;
}

/** Runs a password check when it is its caller's turn. @throws EtcdError (rejects) tooManyPasswordChecks */
export type InTurn = (check: () => Promise<boolean>) => Promise<boolean>;

/** One core is left to the event loop. */
export let HASH_THREADS: number = Math.max(1, Math.min(MAX_RUNNING_HASHES, availableParallelism() - 1));
tunable({ HASH_THREADS }, (value) => (HASH_THREADS = value));

let loaded: typeof Bcrypt | undefined;

/** A member without users never loads the addon. @throws EtcdError if it cannot be loaded */
function bcrypt(): typeof Bcrypt {
  try {
    loaded ??= withSmallArenas(() => loadLibrary('@node-rs/bcrypt') as typeof Bcrypt);
  } catch {
    throw bcryptUnavailable;
  }
  return loaded;
}

/** The work that runs on other threads. */
export interface PasswordHasher {
  hash(password: Uint8Array, cost: number, salt?: Uint8Array): Promise<string>;
  verify(password: Uint8Array, hash: string): Promise<boolean>;
}

export const bcryptHasher: PasswordHasher = {
  hash: (password, cost, salt) => bcrypt().hash(password, cost, salt),
  verify: (password, hash) => bcrypt().verify(password, hash),
};

export class Passwords {
  readonly #hasher: PasswordHasher;
  readonly #cost: number;
  readonly #waiting = new BoundedQueue<() => void>(MAX_WAITING_HASHES);
  #freeThreads = HASH_THREADS;

  constructor(cost: number = DEFAULT_BCRYPT_COST, hasher: PasswordHasher = bcryptHasher) {
    this.#hasher = hasher;
    this.#cost = cost;
  }

  /** @throws EtcdError passwordTooLong, tooManyPasswordChecks, bcryptUnavailable */
  async hash(password: string | Uint8Array): Promise<string> {
    if (Buffer.byteLength(password) > MAX_PASSWORD_BYTES) throw passwordTooLong;
    const bytes = significantBytes(password);
    return this.#run(() => this.#hasher.hash(bytes, this.#cost), undefined);
  }

  /**
   * A missing or malformed hash matches nothing but takes the usual time, so that timing does not reveal which users exist.
   * @throws EtcdError tooManyPasswordChecks, requestCanceled
   */
  verify(password: string | Uint8Array, hash: string, request?: Cancellable): Promise<boolean> {
    const bytes = significantBytes(password);
    const check = (): Promise<boolean> =>
      this.#run(async () => {
        if (isBcryptHash(hash)) return this.#hasher.verify(bytes, hash);
        await this.#hasher.hash(bytes, this.#cost);
        return false;
      }, request);
    return request?.inTurn === undefined ? check() : request.inTurn(check);
  }

  /** For a committed entry, which can neither be refused nor wait behind logins. One call at a time; `salt` has 16 bytes. */
  async hashCommitted(password: string, salt: Uint8Array): Promise<string> {
    return this.#hasher.hash(significantBytes(password), this.#cost, salt);
  }

  /** The same result, on the calling thread. @throws FatalError, because skipping the entry would make members diverge */
  hashCommittedSync(password: string, salt: Uint8Array): string {
    try {
      return bcrypt().hashSync(significantBytes(password), this.#cost, salt);
    } catch (cause) {
      throw new FatalError(`cannot apply a password from the log: ${(cause as Error).message}`, { cause });
    }
  }

  async #run<T>(work: () => Promise<T>, request: Cancellable | undefined): Promise<T> {
    if (this.#freeThreads > 0) this.#freeThreads--;
    else if (this.#waiting.isFull) throw tooManyPasswordChecks;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      if (request?.cancelled === true) throw errors.requestCanceled;
      return await work();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#freeThreads++;
      else next();
    }
  }
}

export function isBcryptHash(text: string): boolean {
  return /^\$2[abxy]\$(0[4-9]|[12]\d|3[01])\$[./A-Za-z0-9]{53}$/.test(text);
}

/** Older versions of etcd accepted longer passwords and hashed their beginning. */
function significantBytes(password: string | Uint8Array): Uint8Array {
  return Buffer.from(Buffer.from(password).subarray(0, MAX_PASSWORD_BYTES));
}
