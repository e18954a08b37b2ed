// The released types of a member's `auth`. Their namesakes in `state/auth` document each method.
// They are declared as classes, because a spread copies the methods of an interface, but not those of a class.
import type { EtcdError } from '@quorate/base';
import type { DeleteRangeRequest, Permission, PutRequest, Role, TxnRequest, User } from '@quorate/proto';
import type { Requester } from '../contracts/member-api.ts';
import type { Access } from '../state/auth/auth-store.ts';
import type { AwaitLeader, Identified, Identity, PasswordFields } from '../state/auth/authenticator.ts';
import type { Cancellable, Passwords } from '../state/auth/passwords.ts';
import type { Denial } from '../state/auth/rules.ts';
import type { MemberApi } from './shapes.ts';

export interface LoginRequest extends Cancellable {
  readonly log?: Pick<MemberApi, 'propose'>;
}

export declare class Authenticator {
  identify(header: string | undefined, commonName: string | undefined): Identified | Promise<Identified>;
  inherit(previous: Authenticator): void;
  verifyPassword(username: string, password: string | Uint8Array, request?: Cancellable): Promise<Identity>;
  login(
    username: string,
    password: string,
    request?: LoginRequest,
    awaitLeader?: AwaitLeader,
  ): Promise<string>;
  preparePassword(given: PasswordFields): Promise<PasswordFields>;
}

/** A subclass may override the property of an interface with a getter, but not that of a class. */
export interface AccessControl extends AccessChecks {
  readonly authenticator: Authenticator;
}

export declare class AccessChecks {
  readonly store: Pick<
    { user(name: string): User; role(name: string): Role; userNames(): string[]; roleNames(): string[] },
    'user' | 'role' | 'userNames' | 'roleNames'
  >;
  readonly passwords: Passwords;
  get enabled(): boolean;
  get revision(): number;
  get hasOnlyAdded(): boolean;
  permissionsOf(role: string): readonly Permission[];
  onChange(listener: () => void): () => void;
  hasRoom(): boolean;
  notifyChange(): void;
  identify(token: string | undefined, commonName: string | undefined): Identified | Promise<Identified>;
  verifyPassword(
    name: string,
    password: string | Uint8Array,
    request?: Cancellable,
  ): Promise<Identity | EtcdError>;
  current(who: Identity | undefined): Requester | undefined;
  asRoot(): Requester | undefined;
  checkUser(who: Identity | undefined): Denial;
  checkAdmin(who: Identity | undefined): Denial;
  checkUserGet(who: Identity | undefined, name: string): Denial;
  checkRoleGet(who: Identity | undefined, role: string): Denial;
  checkRead(who: Identity | undefined, key: Uint8Array, rangeEnd: Uint8Array): Denial;
  checkWrite(who: Identity | undefined, key: Uint8Array, rangeEnd: Uint8Array): Denial;
  checkOpenWatch(who: Identity | undefined, key: Uint8Array, rangeEnd: Uint8Array): Denial;
  checkPut(who: Identity | undefined, request: PutRequest): Denial;
  checkDeleteRange(who: Identity | undefined, request: DeleteRangeRequest): Denial;
  checkTxn(who: Identity | undefined, request: TxnRequest): Denial;
  checkLease(who: Identity | undefined, id: bigint, access: Access): Denial;
  checkLeaseList(who: Identity | undefined): Denial;
}
