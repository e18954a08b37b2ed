// Leases without time. A lease exists until it is revoked, and its expiry reaches the model as a revocation.
import { between, inAnyOrder, refuse } from './expected.ts';
import { Transaction } from './kv.ts';
import type { Handlers } from './model.ts';
import { without } from './state.ts';

const MAX_TTL = 9_000_000_000;
/** The longest election timeout of any test. */
const ELECTION_SECONDS = 3;
/** The minimum to which a member raises a short TTL, and the most by which a new leader extends every lease. */
const MIN_TTL_SECONDS = Math.ceil(1.5 * ELECTION_SECONDS);
const EXTENSION_SECONDS = 2 * ELECTION_SECONDS;
/** No test keeps a lease for longer without renewing it. */
const MAX_AGE_SECONDS = 600;

/** The TTLs that a member may grant for a request. */
export const granted = (ttl: number): ((actual: number) => boolean) =>
  between(Math.max(ttl, 1), Math.max(ttl, MIN_TTL_SECONDS));

export const LEASES: Handlers<'Lease'> = {
  /** If the member chose the lease ID, the caller must put that ID into the request. */
  LeaseGrant(state, { ID, TTL }) {
    if (TTL > MAX_TTL) refuse('OutOfRange', 'too large lease TTL');
    if (state.isFull) refuse('ResourceExhausted', 'mvcc: database space exceeded');
    if (state.leases.has(ID)) refuse('FailedPrecondition', 'lease already exists');
    return {
      state: { ...state, leases: new Map(state.leases).set(ID, TTL) },
      response: { ID: ID || Boolean, TTL: granted(TTL) },
    };
  },
  LeaseRevoke(state, { ID }, caller) {
    caller.requireLease('write', ID);
    if (!state.leases.has(ID)) refuse('NotFound', 'requested lease not found');
    const transaction = new Transaction(state);
    transaction.deleteWhere(({ lease }) => lease === ID);
    return { state: { ...transaction.state, leases: without(state.leases, ID) }, response: {} };
  },
  LeaseKeepAlive(state, { ID }, caller) {
    caller.requireLease('write', ID);
    const ttl = state.leases.get(ID);
    return { state, response: { ID, TTL: ttl === undefined ? 0 : granted(ttl) } };
  },
  LeaseTimeToLive(state, { ID, keys }, caller) {
    if (keys) caller.requireLease('read', ID);
    const ttl = state.leases.get(ID);
    if (ttl === undefined) return { state, response: { ID, TTL: -1 } };
    const attached = state.keys.kvs.filter(({ lease }) => keys && lease === ID).map(({ key }) => key);
    // A new leader also spreads the expiries. That adds time only in runs with a small limit.
    const spread = Math.floor(state.leases.size / state.expiriesPerSecond);
    const TTL = between(ttl - MAX_AGE_SECONDS, Math.max(ttl, MIN_TTL_SECONDS) + EXTENSION_SECONDS + spread);
    return { state, response: { ID, TTL, grantedTTL: granted(ttl), keys: inAnyOrder(attached) } };
  },
  LeaseLeases(state, _, caller) {
    const ids = [...state.leases.keys()];
    for (const id of ids) caller.requireLease('read', id);
    return { state, response: { leases: inAnyOrder(ids.map((ID) => ({ ID }))) } };
  },
};
