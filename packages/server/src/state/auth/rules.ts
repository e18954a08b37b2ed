// Which permissions a request needs while auth is enabled. The result depends on replicated state alone, so the same rules
// run before a proposal and again at apply.
import { type EtcdError, emptyBytes, errors } from '@quorate/base';
import type { DeleteRangeRequest, PutRequest, RequestOp, TxnRequest } from '@quorate/proto';
import type { PermissionRules } from '../../contracts/apply-rules.ts';
import type { Requester } from '../../contracts/member-api.ts';
import type { Access, AuthStore, Grants } from './auth-store.ts';

/** Why a request is refused, or undefined if it is permitted. */
export type Denial = EtcdError | undefined;

/**
 * The keys attached to a lease as latin-1 strings; none if the lease does not exist. If
 * `permitted` is given, it may return just one key that is outside those ranges.
 */
export type LeaseKeys = (id: bigint, permitted?: Grants[Access]) => Iterable<string>;

/** The generation of etcd's password and token handling. */
export type RuleSet = 'current' | '3.4';

/** The rules that a member applies to its own clients. */
const STRICT: PermissionRules = {
  exemptsRootFromLeaseChecks: true,
  authorizesNestedTxns: true,
  authorizesPutOptions: true,
};

export class Rules {
  readonly #store: AuthStore;
  readonly #leaseKeys: LeaseKeys;
  readonly #inForce: () => PermissionRules;

  constructor(store: AuthStore, leaseKeys: LeaseKeys, inForce = (): PermissionRules => STRICT) {
    this.#store = store;
    this.#leaseKeys = leaseKeys;
    this.#inForce = inForce;
  }

  /** Ignores the requester's auth revision, as etcd does. */
  admin(who: Requester | undefined): Denial {
    if (who === undefined) return errors.userEmpty;
    const grants = this.#store.grants(who.username);
    if (grants === undefined) return errors.userNotFound;
    return grants.isRoot ? undefined : errors.permissionDenied;
  }

  range(who: Requester | undefined, access: Access, key: Uint8Array, rangeEnd: Uint8Array): Denial {
    const grants = this.#grants(who);
    if (grants instanceof Error) return grants;
    return grants.isRoot || grants[access].covers(key, rangeEnd) ? undefined : errors.permissionDenied;
  }

  /**
   * Attaching a key to a lease needs write access to the lease's other keys,
   * because the new key could keep their owner from revoking it.
   */
  put(who: Requester | undefined, { key, lease, prevKv }: PutRequest): Denial {
    return (
      this.range(who, 'write', key, emptyBytes) ??
      (lease === 0n ? undefined : this.lease(who, lease, 'write')) ??
      (prevKv ? this.range(who, 'read', key, emptyBytes) : undefined)
    );
  }

  deleteRange(who: Requester | undefined, { key, rangeEnd, prevKv }: DeleteRangeRequest): Denial {
    return (
      this.range(who, 'write', key, rangeEnd) ?? (prevKv ? this.range(who, 'read', key, rangeEnd) : undefined)
    );
  }

  /** Both branches count, whichever will run. */
  txn(who: Requester | undefined, request: TxnRequest): Denial {
    for (const { key, rangeEnd } of request.compare) {
      const denial = this.range(who, 'read', key, rangeEnd);
      if (denial !== undefined) return denial;
    }
    return this.#branch(who, request.success) ?? this.#branch(who, request.failure);
  }

  /** Access to a lease is access to every key attached to it. */
  lease(who: Requester | undefined, id: bigint, access: Access): Denial {
    if (this.#inForce().exemptsRootFromLeaseChecks && this.admin(who) === undefined) return undefined;
    const grants = this.#grants(who);
    const permitted = grants instanceof Error || grants.isRoot ? undefined : grants[access];
    for (const key of this.#leaseKeys(id, permitted)) {
      if (grants instanceof Error) return grants;
      if (grants.isRoot) break;
      if (!grants[access].has(key)) return errors.permissionDenied;
    }
    return undefined;
  }

  #branch(who: Requester | undefined, operations: readonly RequestOp[]): Denial {
    for (const operation of operations) {
      const denial = this.#operation(who, operation);
      if (denial !== undefined) return denial;
    }
    return undefined;
  }

  #operation(who: Requester | undefined, operation: RequestOp): Denial {
    const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
    if (requestRange !== undefined) return this.range(who, 'read', requestRange.key, requestRange.rangeEnd);
    if (requestDeleteRange !== undefined) return this.deleteRange(who, requestDeleteRange);
    if (requestPut !== undefined) {
      return this.#inForce().authorizesPutOptions
        ? this.put(who, requestPut)
        : this.range(who, 'write', requestPut.key, emptyBytes);
    }
    return requestTxn !== undefined && this.#inForce().authorizesNestedTxns
      ? this.txn(who, requestTxn)
      : undefined;
  }

  #grants(who: Requester | undefined): Grants | EtcdError {
    if (who === undefined || who.authRevision === 0) return errors.userEmpty;
    if (who.authRevision < this.#store.revision) return errors.authOldRevision;
    return this.#store.grants(who.username) ?? errors.permissionDenied;
  }
}
