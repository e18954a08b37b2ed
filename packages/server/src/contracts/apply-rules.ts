// The points on which releases of Go etcd apply the same entry differently.

/** Which permissions a request needs. */
export interface PermissionRules {
  /** A user with the root role may use any lease, even with an outdated auth revision. */
  readonly exemptsRootFromLeaseChecks: boolean;
  /** The compares and operations of nested txns need permissions. */
  readonly authorizesNestedTxns: boolean;
  /** Inside a txn too, a put's `prev_kv` and lease need permissions. */
  readonly authorizesPutOptions: boolean;
}

export interface ApplyRules extends PermissionRules {
  /** A permission for an empty range is refused. */
  readonly validatesGrants: boolean;
  /** Under NOSPACE, a txn is refused even if all its puts are in nested txns. */
  readonly capsNestedPuts: boolean;
  /**
   * Every active alarm is enforced. If false, the Go member enforces only the most recent
   * alarm until it restarts. Quorate's apply cannot imitate that.
   */
  readonly enforcesEveryAlarm: boolean;
}
