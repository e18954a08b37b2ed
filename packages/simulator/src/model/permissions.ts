// What a user may do in one state.
import { refuse } from './expected.ts';
import { contains, type KeyRange, type State } from './state.ts';
import { flatten, type Op } from './validation.ts';

/** The permission types that give each kind of access. */
const TYPES = { read: [0, 2], write: [1, 2] };
type Access = keyof typeof TYPES;

export interface Caller {
  /** Empty for an anonymous caller. */
  readonly user: string;
  /** The auth revision at which a member identified the caller, if that was before this state. */
  readonly authRevision?: number;
}

export class Permissions {
  readonly user: string;
  readonly roles: readonly string[];
  readonly #state: State;
  readonly #isOutdated: boolean;

  constructor(state: State, { user, authRevision = state.auth.revision }: Caller) {
    this.user = user;
    this.roles = state.auth.users.get(user) ?? [];
    this.#state = state;
    this.#isOutdated = state.auth.enabled && authRevision < state.auth.revision;
  }

  get #isUnrestricted(): boolean {
    return !this.#state.auth.enabled || this.roles.includes('root');
  }

  allows(access: Access, range: KeyRange): boolean {
    if (this.#isUnrestricted) return true;
    const grants = this.roles
      .flatMap((role) => this.#state.auth.roles.get(role) ?? [])
      .filter(({ permType }) => TYPES[access].includes(permType));
    // It is enough to check the first key of the range and the key after each grant, because any gap starts at one of them.
    const ends = grants
      .map(({ key, rangeEnd }) => rangeEnd || `${key}\0`)
      .filter((key) => contains(range, key));
    return [range.key, ...ends].every((key) => grants.some((grant) => contains(grant, key)));
  }

  requireUser(): void {
    if (this.#state.auth.enabled && this.user === '') refuse('InvalidArgument', 'user name is empty');
  }

  requireRoot(): void {
    if (this.#isUnrestricted) return;
    this.requireUser();
    if (!this.#state.auth.users.has(this.user)) refuse('FailedPrecondition', 'user name not found');
    refuse('PermissionDenied', 'permission denied');
  }

  requireLease(access: Access, id: bigint): void {
    if (id === 0n || this.#isUnrestricted) return;
    for (const kv of this.#state.keys.kvs) if (kv.lease === id) this.#require(access, kv);
  }

  requireOp(op: Op): void {
    for (const { requestRange, requestPut, requestDeleteRange, requestTxn } of flatten(op)) {
      const write = requestPut ?? requestDeleteRange;
      for (const compare of requestTxn?.compare ?? []) this.#require('read', compare);
      if (requestRange) this.#require('read', requestRange);
      if (write) this.#require('write', write);
      if (write?.prevKv) this.#require('read', write);
      if (requestPut) this.requireLease('write', requestPut.lease);
    }
  }

  #require(access: Access, range: KeyRange): void {
    this.requireUser();
    if (this.#isOutdated) refuse('InvalidArgument', 'revision of auth store is old');
    if (!this.allows(access, range)) refuse('PermissionDenied', 'permission denied');
  }
}
