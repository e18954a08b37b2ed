// etcd's simple tokens, `<16 letters>.<log index>`. Every member learns a token by applying the login entry, keeps it in memory
// and extends its life whenever it is used there. The table is outside the heap.
import type { Clock, Random } from '@quorate/base';
import { Column, NameColumn, NO_ROW } from '../tables/column.ts';
import { Deadlines } from '../tables/deadlines.ts';
import { RowIndex } from '../tables/row-index.ts';
import { MAX_SIMPLE_TOKENS } from './limits.ts';

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const PREFIX_LENGTH = 16;

interface Session {
  readonly username: string;
  /** The auth revision at login. */
  readonly authRevision: number;
}

/** A token's length and its characters. */
const tokenWords = new Int32Array(9);
const tokenBytes = new Uint8Array(tokenWords.buffer);

/** Valid until the next call. Undefined for a text that cannot be a token. */
function wordsOf(token: string): Int32Array | undefined {
  if (token.length >= tokenBytes.length) return undefined;
  tokenBytes[0] = token.length;
  for (let at = 1; at < tokenBytes.length; at++) {
    const code = at <= token.length ? token.charCodeAt(at - 1) : 0;
    if (code > 0xff) return undefined;
    tokenBytes[at] = code;
  }
  return tokenWords;
}

class TokenTable {
  readonly index = new RowIndex(tokenWords.length);
  readonly usernames = new NameColumn();
  readonly authRevisions = new Column(Float64Array);
  readonly expiries = new Deadlines();

  sessionAt(row: number): Session {
    return {
      username: this.usernames.get(row) as string,
      authRevision: this.authRevisions.get(row),
    };
  }
}

export class SimpleTokens {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  #table = new TokenTable();

  constructor(clock: Clock, ttlMs: number) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
  }

  add(token: string, username: string, authRevision: number): void {
    const words = wordsOf(token);
    if (words !== undefined) this.#put(words, { username, authRevision }, this.#clock.nowMs() + this.#ttlMs);
  }

  /** Undefined if the token is unknown or has expired. */
  use(token: string): Readonly<Session> | undefined {
    const { index, expiries } = this.#table;
    const words = wordsOf(token);
    const row = words === undefined ? NO_ROW : index.find(words);
    const nowMs = this.#clock.nowMs();
    if (row === NO_ROW || expiries.get(row) <= nowMs) return undefined;
    expiries.set(row, nowMs + this.#ttlMs);
    return this.#table.sessionAt(row);
  }

  inherit(previous: SimpleTokens): void {
    const table = previous.#table;
    // Every row is in use, because a row is freed only to be reused for the next token.
    for (let row = 0; row < table.index.end; row++) {
      const words = tokenWords.map((_, at) => table.index.keys.get(row * tokenWords.length + at));
      this.#put(words, table.sessionAt(row), table.expiries.get(row));
    }
  }

  clear(): void {
    this.#table = new TokenTable();
  }

  /** A new token replaces an expired one or, in a full table, the least recently used. */
  #put(words: Int32Array, session: Session, expiresMs: number): void {
    const { index, usernames, authRevisions, expiries } = this.#table;
    let row = index.find(words);
    if (row === NO_ROW) {
      const replaced =
        index.size < MAX_SIMPLE_TOKENS ? expiries.earliest(this.#clock.nowMs()) : expiries.earliest();
      if (replaced !== NO_ROW) index.delete(replaced);
      row = index.add(words);
    }
    usernames.set(row, session.username);
    authRevisions.set(row, session.authRevision);
    expiries.set(row, expiresMs);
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
