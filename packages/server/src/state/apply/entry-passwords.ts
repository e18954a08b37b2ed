// The password hash that a log entry sets. etcd 3.4 logs the password itself and leaves hashing to each member; the apply loop
// pauses before such an entry while bcrypt runs on another thread.
import { createHash } from 'node:crypto';
import { utf8Bytes } from '@quorate/base';
import { InternalRaftRequest } from '@quorate/proto';
import { noPasswordUser, type PasswordFields } from '../auth/authenticator.ts';
import type { Passwords } from '../auth/passwords.ts';
import type { RuleSet } from '../auth/rules.ts';

type PasswordRequest = PasswordFields & { readonly name: string };

/** Fields are encoded in order, so only auth and cluster entries start with the header (field 100). */
const HEADER_TAG_BYTE = 0xa2;
const SALT_BYTES = 16;

export class EntryPasswords {
  readonly #passwords: Passwords;
  readonly #clusterId: bigint;
  readonly #ruleSet: () => RuleSet;
  #prepared: { readonly index: number; isSettled: boolean; hash?: string } | undefined;

  constructor(passwords: Passwords, clusterId: bigint, ruleSet: () => RuleSet) {
    this.#passwords = passwords;
    this.#clusterId = clusterId;
    this.#ruleSet = ruleSet;
  }

  /** Whether the next entry can be applied without blocking. If not, hashing has started: ask again later. */
  prepare(data: Uint8Array, index: number): boolean {
    if (data[0] !== HEADER_TAG_BYTE) return true;
    if (this.#prepared?.index === index) return this.#prepared.isSettled;
    const entry = decodeAuthEntry(data);
    const request = entry?.authUserAdd ?? entry?.authUserChangePassword;
    if (request === undefined || !this.#needsHashing(request)) return true;
    const prepared = { index, isSettled: false };
    this.#prepared = prepared;
    this.#passwords.hashCommitted(request.password, this.#salt(request, index)).then(
      (hash) => Object.assign(prepared, { isSettled: true, hash }),
      // Ignore the error here: `hashOf` repeats the work and reports the failure.
      () => Object.assign(prepared, { isSettled: true }),
    );
    return false;
  }

  /** Blocks if the entry was not prepared. @throws EtcdError for malformed base64, as Go members do */
  hashOf(request: PasswordRequest, index: number): Uint8Array {
    if (this.#needsHashing(request)) {
      const prepared = this.#prepared?.index === index ? this.#prepared.hash : undefined;
      return utf8Bytes(
        prepared ?? this.#passwords.hashCommittedSync(request.password, this.#salt(request, index)),
      );
    }
    const text = request.hashedPassword.replace(/[\r\n]/g, '');
    if (text.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(text)) throw noPasswordUser;
    return Buffer.from(text, 'base64');
  }

  #needsHashing({ password, hashedPassword }: PasswordFields): boolean {
    return hashedPassword === '' && (password !== '' || this.#ruleSet() === '3.4');
  }

  /** Unique to the entry and equal on all members, so that they store the same record. */
  #salt({ name }: PasswordRequest, index: number): Uint8Array {
    return createHash('sha256')
      .update(`${this.#clusterId}/${index}/${name}`)
      .digest()
      .subarray(0, SALT_BYTES);
  }
}

/** Decodes only entries that may hold an auth request, so it costs other writes nothing. */
export function decodeAuthEntry(data: Uint8Array): InternalRaftRequest | undefined {
  try {
    return data[0] === HEADER_TAG_BYTE ? InternalRaftRequest.decode(data) : undefined;
  } catch {
    // Apply reports an entry that cannot be decoded.
    return undefined;
  }
}
