// etcd's simple tokens, `<16 letters>.<log index>`. Every member learns a token by applying the login entry, keeps it in memory
// and extends its life whenever it is used there.
import type { Clock, Random } from '@quorate/base';
import { MAX_SIMPLE_TOKENS } from './limits.ts';

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const PREFIX_LENGTH = 16;

interface Session {
  readonly username: string;
  /** The auth revision at login. */
  readonly authRevision: number;
  /** Issued without a quorum. */
  readonly isLocal: boolean;
  expiresMs: number;
}

export class SimpleTokens {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  /** In order of login. */
  readonly #sessions = new Map<string, Session>();
  #nextSweepMs = 0;

  constructor(clock: Clock, ttlMs: number) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
  }

  add(token: string, username: string, authRevision: number, { isLocal = false } = {}): void {
    const nowMs = this.#clock.nowMs();
    if (nowMs >= this.#nextSweepMs || this.#sessions.size >= MAX_SIMPLE_TOKENS) this.#sweep(nowMs);
    this.#sessions.set(token, { username, authRevision, isLocal, expiresMs: nowMs + this.#ttlMs });
  }

  /** Undefined if the token is unknown or has expired. */
  use(token: string): Readonly<Session> | undefined {
    const session = this.#sessions.get(token);
    const nowMs = this.#clock.nowMs();
    if (session === undefined || session.expiresMs <= nowMs) return undefined;
    session.expiresMs = nowMs + this.#ttlMs;
    return session;
  }

  inherit(previous: SimpleTokens): void {
    for (const [token, session] of previous.#sessions) this.#sessions.set(token, session);
  }

  clear(): void {
    this.#sessions.clear();
  }

  /** Leaves at least a tenth of the table free, so that a full table is not swept at every login. */
  #sweep(nowMs: number): void {
    this.#nextSweepMs = nowMs + this.#ttlMs;
    for (const [token, { expiresMs }] of this.#sessions) if (expiresMs <= nowMs) this.#sessions.delete(token);
    for (const token of this.#sessions.keys()) {
      if (this.#sessions.size <= 0.9 * MAX_SIMPLE_TOKENS) break;
      this.#sessions.delete(token);
    }
  }
}

/** The secret part of a token, chosen by the member that checked the password. */
export function randomTokenPrefix(random: Random): string {
  return Array.from({ length: PREFIX_LENGTH }, () => LETTERS[random.nextBelow(LETTERS.length)]).join('');
}

/** The log index of the login that issued a token, or the one before; undefined if the text is no simple token. */
export function loginIndexOf(token: string): number | undefined {
  const match = /^[A-Za-z]{16}\.(\d{1,16})$/.exec(token);
  return match === null ? undefined : Number(match[1]);
}
