// Who sent a request, and what the dispatcher needs from v3 auth to find out and to check permissions.

import type { EtcdError } from '@quorate/base';
import type { DeleteRangeRequest, PutRequest, TxnRequest } from '@quorate/proto';
import type { PeerInfo } from '@quorate/wire';
import type { QueuedCaller } from '../../member/admission/held-back.ts';
import type { Identity } from '../../state/auth/access-control.ts';

export interface Caller extends QueuedCaller {
  /** User and auth revision. Undefined while auth is off, and for anonymous callers. */
  identity: Identity | undefined;
  /** Why the credentials were rejected, if they were. */
  authError: EtcdError | undefined;
  /** Whether the request has passed a permission check. A public request never has. */
  isAuthorized: boolean;
  /** A password that came with the request and had to be verified. */
  login: Login | undefined;
}

export interface Login {
  /** The name that the caller gave. */
  readonly name: string;
  readonly api: 'v2' | 'v3';
  isVerified: boolean;
}

export function anonymousCaller(peer: PeerInfo): Caller {
  return {
    peer,
    identity: undefined,
    authError: undefined,
    isAuthorized: false,
    login: undefined,
    place: undefined,
  };
}

export type Who = Caller['identity'];

/** Every check returns the error to respond with, or undefined to allow the request. */
export interface Authorizer {
  readonly enabled: boolean;
  readonly revision: number;
  /** Never rejects. */
  identify(
    token: string | undefined,
    commonName: string | undefined,
  ): Who | EtcdError | Promise<Who | EtcdError>;
  checkUser(who: Who): EtcdError | undefined;
  checkAdmin(who: Who): EtcdError | undefined;
  checkUserGet(who: Who, name: string): EtcdError | undefined;
  checkRoleGet(who: Who, role: string): EtcdError | undefined;
  checkRead(who: Who, key: Uint8Array, rangeEnd: Uint8Array): EtcdError | undefined;
  checkPut(who: Who, request: PutRequest): EtcdError | undefined;
  checkDeleteRange(who: Who, request: DeleteRangeRequest): EtcdError | undefined;
  checkTxn(who: Who, request: TxnRequest): EtcdError | undefined;
  checkLease(who: Who, id: bigint, access: 'read' | 'write'): EtcdError | undefined;
  checkLeaseList(who: Who): EtcdError | undefined;
}
