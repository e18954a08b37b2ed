// Random v3 requests with every option. There are so few keys, leases and revisions that the requests often touch the same ones.
import {
  type CompactionRequest,
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  FilterType,
  PutRequest,
  RangeRequest,
  RequestOp,
  SortOrder,
  SortTarget,
  services,
  TxnRequest,
  type WatchCreateRequest,
} from '@quorate/proto';
import type { Draw } from '@quorate/simulator';
import { bytes, type Call, call } from './call.ts';
import {
  hashRevision,
  leaseOrder,
  leasesOfKeysOnly,
  leasesOfKeysOnlyInTxn,
  timeLeftAndKeyOrder,
} from './left-out.ts';
import { type Session, session } from './session-requests.ts';

/** Watches on a stream of their own, which stays open while other requests follow. */
export interface WatchStep {
  readonly kind: 'watch';
  readonly creates: readonly Partial<WatchCreateRequest>[];
}

export type Step = Call | WatchStep;

const KEYS = ['a', 'a', 'b', 'b', 'c', 'd', 'a/1', 'a/2', 'a/3', 'a\0', 'b/', 'c\xff', '\xff', '\xff\xff'];
const VALUES = ['', '1', '2', '10', 'x', 'a longer value', '\xff\0'];
const LEASES = [1n, 2n, 3n, 0x7fffffffffffffffn, -5n];
/** Lengths near the --max-txn-ops limit, alone or together with those of nested txns. */
const LONG = [1, 30, 64, 97, 127, 128, 129];
const MAX_TXN_DEPTH = 3;
const NOTHING_IGNORED = { ignoreValue: false, ignoreLease: false };

const { KV, Lease, Maintenance } = services;

export class V3Requests {
  readonly #draw: Draw;
  /** The store's revision in the last response. */
  #newest = 1;
  #compacted = 0;
  readonly #compactions = new Set<number>();
  /**
   * Go etcd crashes on a txn that deletes all keys from some key on, and then puts one of them with `ignoreValue` or
   * `ignoreLease`. So a txn has either such deletes or such puts.
   */
  #ignores = true;
  /** Whether the txn has many operations. Most are then ranges, because writes would soon repeat a key. */
  #isLong = false;
  /** Calls that build on each other. */
  #session: Session | undefined;
  /** The revision in the last response; 0 if the call failed. */
  #answered = 0;

  constructor(draw: Draw) {
    this.#draw = draw;
  }

  /** Takes the response to a call, in plain form. */
  learn({ path, request }: Call, answer: unknown): void {
    const { header } = answer as { readonly header?: { readonly revision: number } };
    this.#answered = header?.revision ?? 0;
    if (header === undefined) return;
    this.#newest = header.revision;
    if (path !== KV.Compact.path) return;
    this.#compacted = (request as CompactionRequest).revision;
    this.#compactions.add(this.#compacted);
  }

  next(): Step {
    const draw = this.#draw;
    const further = this.#session?.next(this.#answered);
    if (further?.done === false) return further.value;
    this.#session = undefined;
    const kind = draw.weighted({
      range: 30,
      put: 30,
      deleteRange: 8,
      txn: 24,
      compact: 0.7,
      grant: 5,
      revoke: 1.5,
      timeToLive: 3,
      keepAlive: 1,
      leases: 1,
      hashKv: 2,
      watch: 2,
      session: 1,
      large: 0.5,
    });
    switch (kind) {
      case 'put':
        return call(KV.Put, this.#put());
      case 'deleteRange':
        return call(KV.DeleteRange, this.#deleteRange());
      case 'txn':
        this.#ignores = draw.chance(0.5);
        this.#isLong = draw.chance(0.02);
        return call(KV.Txn, this.#txn(1), leasesOfKeysOnlyInTxn);
      case 'compact':
        return this.#compact();
      case 'grant':
        return call(Lease.LeaseGrant, {
          ID: draw.pick(LEASES),
          TTL: draw.pick([1000, 5000, 100_000, 9_000_000_000, 9_000_000_001]),
        });
      case 'revoke':
        return call(Lease.LeaseRevoke, { ID: draw.pick([0n, 9n, ...LEASES]) });
      case 'timeToLive':
        return call(
          Lease.LeaseTimeToLive,
          { ID: draw.pick([0n, 9n, ...LEASES]), keys: draw.chance(0.8) },
          timeLeftAndKeyOrder,
        );
      case 'keepAlive':
        return call(Lease.LeaseKeepAlive, { ID: draw.pick([0n, 9n, ...LEASES]) });
      case 'leases':
        return call(Lease.LeaseLeases, {}, leaseOrder);
      case 'hashKv':
        return this.#hashKv();
      case 'session':
        this.#session = session(draw, draw.pick(LEASES));
        return this.#session.next(0).value as Call;
      case 'watch':
        return { kind: 'watch', creates: Array.from({ length: draw.whole(1, 3) }, () => this.#watch()) };
      case 'large':
        return call(KV.Put, {
          key: bytes(draw.pick(KEYS)),
          value: new Uint8Array(draw.pick([1_300_000, 1_400_000, 1_600_000, 2_200_000])).fill(
            draw.whole(1, 9),
          ),
        });
      default:
        return call(KV.Range, this.#range(), leasesOfKeysOnly);
    }
  }

  /** Key and range end: one key, a prefix, from a key on, between two keys (in any order), everything. */
  #keys({ many = 1 } = {}): { key: Uint8Array; rangeEnd: Uint8Array } {
    const draw = this.#draw;
    const key = draw.chance(0.01) ? '' : draw.pick(KEYS);
    const weights = {
      one: 40,
      prefix: 15 * many,
      from: 10 * many,
      between: 20 * many,
      successor: 3,
      all: 12 * many,
    };
    switch (draw.weighted(weights)) {
      case 'prefix':
        return { key: bytes('a/'), rangeEnd: bytes('a0') };
      case 'from':
        return { key: bytes(key), rangeEnd: bytes('\0') };
      case 'between':
        return { key: bytes(key), rangeEnd: bytes(draw.pick(KEYS)) };
      case 'successor':
        return { key: bytes(key), rangeEnd: bytes(`${key}\0`) };
      case 'all':
        return { key: bytes('\0'), rangeEnd: bytes('\0') };
      default:
        return { key: bytes(key), rangeEnd: bytes('') };
    }
  }

  /** The current revision, or a past, compacted or future one. */
  #revision(): number {
    const draw = this.#draw;
    switch (draw.weighted({ present: 50, past: 35, compacted: 4, edge: 6, future: 4, negative: 1 })) {
      case 'past':
        return draw.whole(Math.max(this.#compacted, this.#newest - 50), this.#newest);
      case 'compacted':
        return draw.whole(0, this.#compacted);
      case 'edge':
        return this.#compacted + draw.whole(-1, 1);
      case 'future':
        return this.#newest + draw.pick([1, 2, 1000]);
      case 'negative':
        return -1;
      default:
        return 0;
    }
  }

  #range(): Partial<RangeRequest> {
    const draw = this.#draw;
    const sortOrder = draw.pick([SortOrder.NONE, SortOrder.ASCEND, SortOrder.DESCEND]);
    const sortTarget = draw.pick([
      SortTarget.KEY,
      SortTarget.VERSION,
      SortTarget.CREATE,
      SortTarget.MOD,
      SortTarget.VALUE,
    ]);
    const bound = (): number =>
      draw.chance(0.15) ? draw.whole(Math.max(0, this.#newest - 30), this.#newest + 1) : 0;
    return {
      ...this.#keys(),
      limit: draw.pick([0, 0, 0, 1, 2, 3, 5, 100, -1]),
      revision: this.#revision(),
      sortOrder,
      sortTarget,
      serializable: draw.chance(0.2),
      keysOnly: draw.chance(0.1),
      countOnly: draw.chance(0.1),
      minModRevision: bound(),
      maxModRevision: bound(),
      minCreateRevision: bound(),
      maxCreateRevision: bound(),
    };
  }

  #put(key = this.#draw.chance(0.01) ? '' : this.#draw.pick(KEYS)): Partial<PutRequest> {
    const draw = this.#draw;
    const ignoreValue = draw.chance(0.1);
    const ignoreLease = draw.chance(0.1);
    // Occasionally sets a field that is also ignored, which the server rejects.
    const hasValue = !ignoreValue || draw.chance(0.1);
    const hasLease = draw.chance(ignoreLease ? 0.1 : 0.3);
    return {
      key: bytes(key),
      value: bytes(hasValue ? draw.pick(VALUES) : ''),
      lease: hasLease ? draw.pick(LEASES) : 0n,
      prevKv: draw.chance(0.3),
      ignoreValue,
      ignoreLease,
    };
  }

  #deleteRange(): Partial<DeleteRangeRequest> {
    return { ...this.#keys({ many: 0.2 }), prevKv: this.#draw.chance(0.5) };
  }

  #compare(): Partial<Compare> {
    const draw = this.#draw;
    const target = draw.pick([
      CompareTarget.VERSION,
      CompareTarget.CREATE,
      CompareTarget.MOD,
      CompareTarget.VALUE,
      CompareTarget.LEASE,
    ]);
    const { key, rangeEnd } = this.#keys();
    return {
      key,
      rangeEnd: draw.chance(0.7) ? bytes('') : rangeEnd,
      target,
      result: draw.pick([
        CompareResult.EQUAL,
        CompareResult.GREATER,
        CompareResult.LESS,
        CompareResult.NOT_EQUAL,
      ]),
      // Occasionally omits the operand of the comparison.
      ...(draw.chance(0.98) && this.#compared(target)),
    };
  }

  #compared(target: CompareTarget): Partial<Compare> {
    const draw = this.#draw;
    const revision = draw.chance(0.3) ? 0 : draw.whole(Math.max(0, this.#newest - 20), this.#newest);
    switch (target) {
      case CompareTarget.VERSION:
        return { version: draw.pick([0, 1, 2, 3]) };
      case CompareTarget.CREATE:
        return { createRevision: revision };
      case CompareTarget.MOD:
        return { modRevision: revision };
      case CompareTarget.VALUE:
        return { value: bytes(draw.pick(VALUES)) };
      default:
        return { lease: draw.pick([0n, ...LEASES]) };
    }
  }

  #txn(depth: number): Partial<TxnRequest> {
    const draw = this.#draw;
    const compares = draw.pick(draw.chance(0.005) ? LONG : [0, 1, 1, 2, 3]);
    return {
      compare: Array.from({ length: compares }, () => Compare.create(this.#compare())),
      success: this.#ops(depth),
      failure: this.#ops(depth),
    };
  }

  #ops(depth: number): RequestOp[] {
    const draw = this.#draw;
    const length = draw.pick(this.#isLong ? LONG : [0, 1, 2, 3, 4]);
    return Array.from({ length }, () => RequestOp.create(this.#op(depth)));
  }

  #op(depth: number): Partial<RequestOp> {
    const draw = this.#draw;
    const txn = depth < MAX_TXN_DEPTH ? 12 : 0;
    const weights = this.#isLong
      ? { range: 1000, put: 5, deleteRange: 1, txn, empty: 0 }
      : { range: 40, put: 40, deleteRange: 8, txn, empty: 0.3 };
    switch (draw.weighted(weights)) {
      case 'put':
        return { requestPut: PutRequest.create({ ...this.#put(), ...(!this.#ignores && NOTHING_IGNORED) }) };
      case 'deleteRange':
        return { requestDeleteRange: this.#deleteRangeOfTxn() };
      case 'txn':
        return { requestTxn: TxnRequest.create(this.#txn(depth + 1)) };
      case 'empty':
        return {};
      default:
        return { requestRange: RangeRequest.create(this.#range()) };
    }
  }

  #deleteRangeOfTxn(): DeleteRangeRequest {
    const request = DeleteRangeRequest.create(this.#deleteRange());
    const isFromKey = request.rangeEnd.length === 1 && request.rangeEnd[0] === 0;
    return isFromKey && this.#ignores ? { ...request, rangeEnd: bytes('') } : request;
  }

  #compact(): Call {
    const draw = this.#draw;
    const revision = draw.chance(0.8)
      ? draw.whole(this.#compacted, Math.max(this.#compacted, this.#newest - 20))
      : this.#revision();
    // Without keys, HashKV of Go etcd counts what a compaction has not removed yet: `physical` waits for that.
    return call(KV.Compact, { revision, physical: true });
  }

  #hashKv(): Call {
    const revision = Math.max(0, this.#revision());
    // Newer etcd keeps the hashes of recent compactions, where 3.4 returns an error.
    const asked = this.#compactions.has(revision) ? 0 : revision;
    return call(Maintenance.HashKV, { revision: asked }, hashRevision);
  }

  #watch(): Partial<WatchCreateRequest> {
    const draw = this.#draw;
    const start = this.#revision();
    // Newer etcd refuses to start before the first revision, and keeps the deletions of the compact revision.
    const isDifferent = start < 0 || start === this.#compacted;
    return {
      ...this.#keys(),
      startRevision: isDifferent ? 0 : start,
      filters: draw.pick([[], [], [], [FilterType.NOPUT], [FilterType.NODELETE]]),
      prevKv: draw.chance(0.4),
      fragment: draw.chance(0.5),
      watchId: draw.pick([0, 0, 0, 1, 7]),
    };
  }
}
