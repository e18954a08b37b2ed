// HTTP Basic authentication of v2 users. Every request carries the password, so bcrypt's verdict is cached for as long as
// the user has the same hash. The cache holds salted digests, not passwords.

import { hash, randomUUID } from 'node:crypto';
import { StringMap } from '@quorate/base';
import { MAX_CACHED_LOGINS } from '../limits.ts';
import type { InTurn, Passwords } from '../passwords.ts';
import type { V2AuthState } from './state.ts';

export interface Credentials {
  readonly name: string;
  readonly password: Uint8Array;
}

export function parseBasic(authorization: string): Credentials | undefined {
  const encoded = /^Basic ([A-Za-z0-9+/]+={0,2})$/i.exec(authorization)?.[1];
  const bytes = Buffer.from(encoded ?? '', 'base64');
  const colon = bytes.indexOf(':');
  return colon === -1
    ? undefined
    : { name: bytes.toString('utf8', 0, colon), password: bytes.subarray(colon + 1) };
}

interface Login {
  readonly name: string;
  readonly passwordHash: string;
  /** Set while bcrypt runs. Concurrent requests with the same credentials share it. */
  pending: Promise<string | undefined> | undefined;
}

export class BasicAuth {
  readonly #state: Pick<V2AuthState, 'user'>;
  readonly #passwords: Pick<Passwords, 'verify'>;
  readonly #salt = randomUUID();
  readonly #logins = new StringMap<Login>();

  constructor(state: Pick<V2AuthState, 'user'>, passwords: Pick<Passwords, 'verify'>) {
    this.#state = state;
    this.#passwords = passwords;
  }

  /** The name of the user that an Authorization header proves. @throws EtcdError (rejects) if the bcrypt queue is full */
  identify(
    authorization: string,
    turnOf?: (name: string) => InTurn,
  ): string | undefined | Promise<string | undefined> {
    const digest = hash('sha256', this.#salt + authorization, 'base64');
    const known = this.#logins.get(digest);
    if (known !== undefined && this.#isCurrent(known)) return known.pending ?? known.name;
    const credentials = parseBasic(authorization);
    return credentials && this.#verify(digest, credentials, turnOf?.(credentials.name));
  }

  #verify(
    digest: string,
    { name, password }: Credentials,
    inTurn: InTurn | undefined,
  ): Promise<string | undefined> {
    const login: Login = { name, passwordHash: this.#hashOf(name), pending: undefined };
    if (this.#logins.size >= MAX_CACHED_LOGINS)
      this.#logins.delete(this.#logins.keys().next().value as string);
    this.#logins.set(digest, login);
    login.pending = this.#passwords
      .verify(password, login.passwordHash, { cancelled: false, inTurn })
      .then((matches) => {
        if (!matches || !this.#isCurrent(login)) return undefined;
        login.pending = undefined;
        return name;
      })
      .finally(() => {
        if (login.pending !== undefined) this.#logins.delete(digest);
      });
    return login.pending;
  }

  #isCurrent(login: Login): boolean {
    return this.#hashOf(login.name) === login.passwordHash;
  }

  #hashOf(name: string): string {
    return this.#state.user(name)?.password ?? '';
  }
}
