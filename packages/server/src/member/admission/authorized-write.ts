// The permission that a user's write needs.

import type { RaftOp } from '../../contracts/member-api.ts';
import type { AccessControl, Denial, Identity } from '../../state/auth/access-control.ts';

export type UserWrite = Extract<
  RaftOp,
  { kind: 'put' | 'deleteRange' | 'txn' | 'leaseGrant' | 'leaseRevoke' }
> & {
  readonly requester: Identity | undefined;
};

export function authorizeWrite(auth: AccessControl, op: UserWrite): Denial {
  switch (op.kind) {
    case 'put':
      return auth.checkPut(op.requester, op.request);
    case 'deleteRange':
      return auth.checkDeleteRange(op.requester, op.request);
    case 'txn':
      return auth.checkTxn(op.requester, op.request);
    case 'leaseGrant':
      return auth.checkUser(op.requester);
    case 'leaseRevoke':
      return auth.checkLease(op.requester, op.request.ID, 'write');
  }
}
