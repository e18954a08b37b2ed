// What a member's APIs ask about a request: who sent it, and whether that user may make it. Checks read the local auth state,
// which is only as recent as the last applied entry. All of them pass while auth is disabled.
import { EtcdError, errors } from '@quorate/base';
import type { DeleteRangeRequest, Permission, PutRequest, TxnRequest } from '@quorate/proto';
import type { Requester } from '../../contracts/member-api.ts';
import { type Access, type AuthStore, ROOT } from './auth-store.ts';
import type { Authenticator, Identified, Identity } from './authenticator.ts';
import type { Cancellable, Passwords } from './passwords.ts';
import { type Denial, type LeaseKeys, Rules } from './rules.ts';

export type { Denial, Identified, Identity };

export interface AccessControlOptions {
  readonly store: AuthStore;
  readonly authenticator: Authenticator;
  readonly passwords: Passwords;
  readonly leaseKeys: LeaseKeys;
  /** The IDs of the leases that have keys. */
  readonly leaseIds: () => Iterable<bigint>;
}

export class AccessControl {
  /** For reading. Changes go through the log. */
  readonly store: Pick<AuthStore, 'user' | 'role' | 'userNames' | 'roleNames'>;
  readonly authenticator: Authenticator;
  readonly passwords: Passwords;
  readonly #store: AuthStore;
  readonly #rules: Rules;
  readonly #leaseIds: () => Iterable<bigint>;
  readonly #listeners = new Set<() => void>();

  constructor(options: AccessControlOptions) {
    this.store = options.store;
    this.authenticator = options.authenticator;
    this.passwords = options.passwords;
    this.#store = options.store;
    this.#rules = new Rules(options.store, options.leaseKeys);
    this.#leaseIds = options.leaseIds;
  }

  get enabled(): boolean {
    return this.#store.enabled;
  }

  get revision(): number {
    return this.#store.revision;
  }

  /** See `AuthStore.hasOnlyAdded`. */
  get hasOnlyAdded(): boolean {
    return this.#store.hasOnlyAdded;
  }

  /** None if the role does not exist. */
  permissionsOf(role: string): readonly Permission[] {
    return this.#store.findRole(role)?.keyPermission ?? [];
  }

  /**
   * Calls `listener` after every change of the auth state, before the next entry is applied. Returns a function to unsubscribe.
   */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** See `AuthStore.hasRoom`. */
  hasRoom(): boolean {
    return this.#store.hasRoom();
  }

  /** Called by apply. */
  notifyChange(): void {
    for (const listener of this.#listeners) listener();
  }

  /** See `Authenticator.identify`. */
  identify(token: string | undefined, commonName: string | undefined): Identified | Promise<Identified> {
    return this.authenticator.identify(token, commonName);
  }

  /** Identifies the sender of a request that carries a password instead of a token. */
  verifyPassword(
    name: string,
    password: string | Uint8Array,
    request?: Cancellable,
  ): Promise<Identity | EtcdError> {
    return this.authenticator.verifyPassword(name, password, request).catch((error: unknown) => {
      if (error instanceof EtcdError) return error;
      throw error;
    });
  }

  /**
   * The entry header for a proposal made now. An identity that is no longer
   * valid keeps its old auth revision, so apply refuses it.
   */
  current(who: Identity | undefined): Requester | undefined {
    const authRevision = this.#store.revision;
    if (who === undefined || who.authRevision >= authRevision) return who;
    if (who.proof === 'outdated token' || this.checkUser(who) !== undefined) return who;
    return { username: who.username, authRevision };
  }

  /** The header for proposals of the member itself, such as revoking an expired lease. */
  asRoot(): Requester | undefined {
    return this.enabled ? { username: ROOT, authRevision: this.revision } : undefined;
  }

  /** Any authenticated caller. */
  checkUser(who: Identity | undefined): Denial {
    if (!this.enabled) return undefined;
    if (who === undefined) return errors.userEmpty;
    return who.proof === 'certificate' || this.#store.hasSamePasswordSince(who.username, who.authRevision)
      ? undefined
      : errors.invalidAuthToken;
  }

  checkAdmin(who: Identity | undefined): Denial {
    return this.enabled ? (this.checkUser(who) ?? this.#rules.admin(who)) : undefined;
  }

  /** Users may read their own record. */
  checkUserGet(who: Identity | undefined, name: string): Denial {
    return who?.username === name ? this.checkUser(who) : this.checkAdmin(who);
  }

  /** Users may read the roles that they hold. */
  checkRoleGet(who: Identity | undefined, role: string): Denial {
    const isHeld = who !== undefined && this.#store.findUser(who.username)?.roles.includes(role) === true;
    return isHeld ? this.checkUser(who) : this.checkAdmin(who);
  }

  checkRead(who: Identity | undefined, key: Uint8Array, rangeEnd: Uint8Array): Denial {
    if (!this.enabled) return undefined;
    return this.checkUser(who) ?? this.#rules.range(this.current(who), 'read', key, rangeEnd);
  }

  checkWrite(who: Identity | undefined, key: Uint8Array, rangeEnd: Uint8Array): Denial {
    if (!this.enabled) return undefined;
    return this.checkUser(who) ?? this.#rules.range(this.current(who), 'write', key, rangeEnd);
  }

  /**
   * Rechecks an open watch, which outlives its token and unrelated auth changes. The error is `invalidAuthToken` only if the
   * user still has the permission, but another password.
   */
  checkOpenWatch(who: Identity | undefined, key: Uint8Array, rangeEnd: Uint8Array): Denial {
    if (!this.enabled) return undefined;
    if (who === undefined) return errors.userEmpty;
    const requester = { username: who.username, authRevision: this.revision };
    return this.#rules.range(requester, 'read', key, rangeEnd) ?? this.checkUser(who);
  }

  checkPut(who: Identity | undefined, request: PutRequest): Denial {
    return this.enabled ? (this.checkUser(who) ?? this.#rules.put(this.current(who), request)) : undefined;
  }

  checkDeleteRange(who: Identity | undefined, request: DeleteRangeRequest): Denial {
    if (!this.enabled) return undefined;
    return this.checkUser(who) ?? this.#rules.deleteRange(this.current(who), request);
  }

  checkTxn(who: Identity | undefined, request: TxnRequest): Denial {
    return this.enabled ? (this.checkUser(who) ?? this.#rules.txn(this.current(who), request)) : undefined;
  }

  checkLease(who: Identity | undefined, id: bigint, access: Access): Denial {
    if (!this.enabled) return undefined;
    return this.checkUser(who) ?? this.#rules.lease(this.current(who), id, access);
  }

  /** Listing leases needs read access to the keys of all of them. */
  checkLeaseList(who: Identity | undefined): Denial {
    if (this.checkAdmin(who) === undefined) return undefined;
    let denial = this.checkUser(who);
    if (denial !== undefined) return denial;
    const requester = this.current(who);
    for (const id of this.#leaseIds()) {
      denial = this.#rules.lease(requester, id, 'read');
      if (denial !== undefined) break;
    }
    return denial;
  }
}
