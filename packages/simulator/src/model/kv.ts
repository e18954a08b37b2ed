// Ranges, puts, deletes and txns on a sorted array.
import type { Compare, DeleteRangeRequest, PutRequest, RangeRequest, TxnRequest } from '@quorate/proto';
import { type Expected, type Plain, refuse } from './expected.ts';
import { contains, type Kv, order, type State } from './state.ts';
import { hasRevisionFilter, type Op } from './validation.ts';

const ABSENT: Kv = { key: '', value: '', createRevision: 0, modRevision: 0, version: 0, lease: 0n };
/** These are indexed by the values of their enums. */
export const COMPARE_TARGETS = ['version', 'createRevision', 'modRevision', 'value', 'lease'] as const;
const COMPARE_RESULTS = [[0], [1], [-1], [-1, 1]];
const SORT_TARGETS = ['key', 'version', 'createRevision', 'modRevision', 'value'] as const;
const SORT_SIGNS = [1, 1, -1];

export function requireRevision(revision: number, oldest: number, newest: number): void {
  if (revision > newest) refuse('OutOfRange', 'mvcc: required revision is a future revision');
  if (revision < oldest) refuse('OutOfRange', 'mvcc: required revision has been compacted');
}

/** The operations of one request. Reads see its earlier writes, but compares do not. */
export class Transaction {
  readonly #before: State;
  readonly #changes: Kv[] = [];
  #kvs: readonly Kv[];

  constructor(before: State) {
    this.#before = before;
    this.#kvs = before.keys.kvs;
  }

  get state(): State {
    const before = this.#before;
    if (this.#changes.length === 0) return before;
    return {
      ...before,
      keys: { revision: this.#revision, kvs: this.#kvs, changes: this.#changes, previous: before.keys },
    };
  }

  get #revision(): number {
    return this.#before.keys.revision + Math.sign(this.#changes.length);
  }

  range(request: Plain<RangeRequest>): Expected {
    const { limit, keysOnly } = request;
    const all = this.#kvsAt(request.revision).filter(({ key }) => contains(request, key));
    if (request.countOnly) return { count: all.length };
    const within = (value: number, min: number, max: number): boolean =>
      value >= min && (max === 0 || value <= max);
    const target = SORT_TARGETS[request.sortTarget]!;
    // Without an explicit order or a filter, etcd stops reading one key after the limit, and sorts only those.
    const stopsEarly = limit > 0 && request.sortOrder === 0 && !hasRevisionFilter(request);
    const found = (stopsEarly ? all.slice(0, limit + 1) : all)
      .filter((kv) => within(kv.modRevision, request.minModRevision, request.maxModRevision))
      .filter((kv) => within(kv.createRevision, request.minCreateRevision, request.maxCreateRevision))
      .sort((a, b) => SORT_SIGNS[request.sortOrder]! * order(a[target], b[target]));
    const kvs = limit > 0 ? found.slice(0, limit) : found;
    return {
      // Without values, etcd reads only its index, which has no leases.
      kvs: keysOnly
        ? kvs.map((kv) => ({ ...kv, value: '', lease: target === 'value' ? kv.lease : 0n }))
        : kvs,
      more: kvs.length < found.length,
      count: all.length,
    };
  }

  put({ key, value, lease, prevKv, ignoreValue, ignoreLease }: Plain<PutRequest>): Expected {
    const old = this.#kvs.find((kv) => kv.key === key);
    if (lease !== 0n && !this.#before.leases.has(lease)) refuse('NotFound', 'requested lease not found');
    if ((ignoreValue || ignoreLease) && old === undefined) refuse('InvalidArgument', 'key not found');
    const modRevision = this.#before.keys.revision + 1;
    const kv = {
      key,
      value: ignoreValue ? old!.value : value,
      createRevision: old?.createRevision ?? modRevision,
      modRevision,
      version: (old?.version ?? 0) + 1,
      lease: ignoreLease ? old!.lease : lease,
    };
    this.#kvs = old
      ? this.#kvs.with(this.#kvs.indexOf(old), kv)
      : [...this.#kvs, kv].sort((a, b) => order(a.key, b.key));
    this.#changes.push(kv);
    return { prevKv: prevKv ? old : undefined };
  }

  deleteRange(request: Plain<DeleteRangeRequest>): Expected {
    const deleted = this.deleteWhere(({ key }) => contains(request, key));
    return { deleted: deleted.length, prevKvs: request.prevKv ? deleted : [] };
  }

  deleteWhere(matches: (kv: Kv) => boolean): Kv[] {
    const deleted = this.#kvs.filter(matches);
    this.#kvs = this.#kvs.filter((kv) => !deleted.includes(kv));
    for (const { key } of deleted)
      this.#changes.push({ ...ABSENT, key, modRevision: this.#before.keys.revision + 1 });
    return deleted;
  }

  txn({ compare, success, failure }: Plain<TxnRequest>): Expected {
    const succeeded = compare.every((one) => this.#holds(one));
    return { succeeded, responses: (succeeded ? success : failure).map((op) => this.#nested(op)) };
  }

  #nested({ requestRange, requestPut, requestDeleteRange, requestTxn }: Op): Expected {
    const stamped = (response: Expected): Expected => ({ ...response, header: { revision: this.#revision } });
    if (requestPut) return { responsePut: stamped(this.put(requestPut)) };
    if (requestDeleteRange) return { responseDeleteRange: stamped(this.deleteRange(requestDeleteRange)) };
    if (requestTxn) return { responseTxn: { ...this.txn(requestTxn), header: {} } };
    // Only in a txn can a negative revision count as compacted.
    if (requestRange!.revision < 0) requireRevision(requestRange!.revision, this.#before.compacted, 0);
    return { responseRange: stamped(this.range(requestRange!)) };
  }

  #holds(compare: Plain<Compare>): boolean {
    const target = COMPARE_TARGETS[compare.target]!;
    const kvs = this.#before.keys.kvs.filter(({ key }) => contains(compare, key));
    if (kvs.length === 0 && target === 'value') return false;
    return (kvs.length === 0 ? [ABSENT] : kvs).every((kv) =>
      COMPARE_RESULTS[compare.result]!.includes(order(kv[target], compare[target] ?? ABSENT[target])),
    );
  }

  #kvsAt(revision: number): readonly Kv[] {
    if (revision <= 0) return this.#kvs;
    let { keys } = this.#before;
    requireRevision(revision, this.#before.compacted, keys.revision);
    while (keys.revision > revision) keys = keys.previous!;
    return keys.kvs;
  }
}
