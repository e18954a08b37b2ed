// Checks that every response equals the model's at some log index between the request and the response. A request that changes
// the state must have its own log entry at that index. An entry may change the keys of drawn requests only if a client sent it
// and was not refused.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import type { ResponseHeader } from '@quorate/proto';
import { toPlain } from '../../../drawn/messages.ts';
import { KEYS, V2_DIRECTORY } from '../../../drawn/scope.ts';
import { between, difference, type Expected, header, show } from '../../../model/expected.ts';
import { granted } from '../../../model/leases.ts';
import { type Call, execute } from '../../../model/model.ts';
import { flatten, type Op } from '../../../model/validation.ts';
import { LOGIN_ERRORS } from '../../sim-client.ts';
import type { SimNode } from '../../sim-node.ts';
import type { World } from '../../world.ts';
import { Replay } from './replay.ts';

/** Status codes that depend on a member's health, load or tokens, which the model does not have. */
const UNMODELLED_CODES: readonly number[] = [
  GrpcCode.Unavailable,
  GrpcCode.DeadlineExceeded,
  GrpcCode.ResourceExhausted,
];
const UNMODELLED_ERRORS = [errors.tooManyRequests, errors.notSupportedForLearner, ...LOGIN_ERRORS];
/** The methods whose response header may hold any revision that the member had during the call. */
const LOCAL_HEADERS = /^(LeaseKeepAlive|LeaseTimeToLive|Compact|AuthStatus|(User|Role)(Get|List))$/;

/** One request of a client. */
export interface Exchange {
  readonly call: Call;
  /** The highest index that any member had applied when it was sent. */
  readonly sentIndex: number;
  /** The index that the member had applied when it arrived. */
  arrivedIndex: number;
  /** Whether a member may have computed this expiration from the request's TTL. */
  acceptsExpiration?(expiration: bigint): boolean;
}

export class ModelChecker {
  readonly replay: Replay;
  readonly #world: World;
  /** The entries that changed the state and that no response has accounted for, by index. */
  readonly #unclaimed = new Map<number, Call>();
  /** The requests that may have taken effect, and whose client does not know. */
  readonly #undecided = new Set<Exchange>();
  readonly #waiting: { readonly index: number; readonly revision: number; judge(): void }[] = [];

  constructor(world: World) {
    this.#world = world;
    this.replay = new Replay(world, (call, index) => this.#unclaimed.set(index, call));
  }

  sent(call: Call): Exchange {
    const exchange = { call, sentIndex: this.replay.index, arrivedIndex: 0 };
    this.#undecided.add(exchange);
    return exchange;
  }

  /** The client has been told that the request has no effect. */
  refused(exchange: Exchange): void {
    this.#undecided.delete(exchange);
  }

  responded(exchange: Exchange, node: SimNode, outcome: object): void {
    const isError = outcome instanceof EtcdError;
    if (isError && (UNMODELLED_CODES.includes(outcome.code) || UNMODELLED_ERRORS.includes(outcome))) return;
    const actual = isError
      ? { code: outcome.code, message: outcome.message }
      : (toPlain(outcome) as Expected);
    const { memberId, name } = node;
    this.afterApply({ member: node.lastMember }, (index) => {
      const named = (actual['header'] as ResponseHeader | undefined)?.memberId ?? memberId;
      const problem = named !== memberId ? ' names another member' : this.#judge(exchange, actual, index);
      this.#undecided.delete(exchange);
      this.#world.count('responses judged by the model');
      if (problem === undefined) return;
      this.#world.report(
        'model-response',
        `response${problem}\nrequest at index ${exchange.sentIndex}: ${show(exchange.call)}\nresponse of ${name} at index ${index}: ${show(actual)}`,
      );
    });
  }

  /**
   * Calls `judge` with the index of the entry that the member is applying, once the model has applied it too. A member responds
   * before it has finished the entry.
   */
  afterApply({ member }: Pick<SimNode, 'member'>, judge: (index: number) => void): void {
    const index = this.replay.indexOf(Math.max(member!.appliedIndex(), member!.kv.consistentIndex));
    this.#waiting.push({ index, revision: member!.revision(), judge: () => judge(index) });
  }

  /** To be called between events. */
  judgeWaiting(): void {
    while (this.#waiting.length > 0) {
      const { index, revision } = this.#waiting[0]!;
      if (index > this.replay.index || revision > this.replay.newest.keys.revision) return;
      this.#waiting.shift()!.judge();
    }
  }

  conclude(): void {
    const { report } = this.#world;
    if (this.#waiting.length > 0)
      report('model-response', 'a member responded from a state that the log never reached');
    for (const [index, entry] of this.#unclaimed) {
      if (!this.#changesDrawnKeys(index, entry)) continue;
      const sender = [...this.#undecided].find(
        ({ call, sentIndex }) => sentIndex < index && isEntryOf(call, entry),
      );
      if (sender !== undefined) this.#undecided.delete(sender);
      else report('model-entry', `entry ${index} was refused, applied twice or never sent: ${show(entry)}`);
    }
  }

  #changesDrawnKeys(index: number, { method, request }: Call): boolean {
    if (method === 'v2') return String(request['path']).startsWith(V2_DIRECTORY);
    return (
      ['Put', 'DeleteRange', 'Txn'].includes(method) &&
      this.replay.states[index]!.keys.changes.some(({ key }) => key >= KEYS[0]!)
    );
  }

  /** @returns the difference at the most likely index, unless the response is right at some index */
  #judge(exchange: Exchange, actual: Expected, respondedIndex: number): string | undefined {
    const { sentIndex, arrivedIndex } = exchange;
    const isPermitted = actual['code'] !== GrpcCode.PermissionDenied && this.#isPermittedLocally(exchange);
    const call = isPermitted ? { ...exchange.call, user: 'root' } : exchange.call;
    const { states, index: newest } = this.replay;
    let problem: string | undefined;
    const matches = (expected: Expected): boolean => {
      const found = difference(this.#withLocalHeader(exchange, expected), actual);
      problem ??= found;
      return found === undefined;
    };
    // Newest first: an earlier entry with the same result may belong to an equal request on a member that lags.
    for (let index = respondedIndex; index > sentIndex; index--) {
      const entry = this.#unclaimed.get(index);
      if (entry === undefined || !isEntryOf(call, entry)) continue;
      if (exchange.acceptsExpiration?.(entry.request['expiration'] as bigint) === false) continue;
      const { state, response } = execute(states[index - 1]!, {
        ...call,
        request: { ...call.request, ...entry.request },
      });
      if (state === states[index - 1] || !matches(response)) continue;
      this.#unclaimed.delete(index);
      return undefined;
    }
    const oldest = mayBeStale(call, actual) ? this.replay.indexOf(arrivedIndex) : sentIndex;
    const isRightAt = (index: number): boolean => {
      // For an error, ignore the NOSPACE alarm: a member checks some requests before it proposes them, and so before it checks
      // the alarm.
      const before = 'code' in actual ? { ...states[index]!, isFull: false } : states[index]!;
      const { state, response } = execute(before, call);
      return matches(response) && state === before;
    };
    if (respondedIndex >= oldest && isRightAt(respondedIndex)) return undefined;
    for (let index = oldest; index <= newest; index++) if (isRightAt(index)) return undefined;
    if (call.method === 'LeaseTimeToLive') {
      // The keys are the leader's, and the permissions are those of the member that responds.
      const span = states.slice(sentIndex);
      for (const auth of new Set(span.map((state) => state.auth)))
        if (span.some((state) => matches(execute({ ...state, auth }, call).response))) return undefined;
    }
    return problem ?? ' has no log entry';
  }

  /**
   * Whether the member may have allowed the call from its own stale auth state, because these methods are not authorized at
   * apply. A lagging member may accept a renewal that any of its states allowed. It accepts the other two until it learns that
   * auth is enabled.
   */
  #isPermittedLocally({ call, arrivedIndex }: Exchange): boolean {
    const { states } = this.replay;
    if (call.method === 'LeaseKeepAlive')
      return states
        .slice(this.replay.indexOf(arrivedIndex))
        .some((state) => !('code' in execute(state, call).response));
    return (
      (call.method === 'Compact' || call.method === 'LeaseTimeToLive') &&
      !states[this.replay.indexOf(arrivedIndex)]!.auth.enabled
    );
  }

  #withLocalHeader({ call, arrivedIndex }: Exchange, expected: Expected): Expected {
    if (!LOCAL_HEADERS.test(call.method) || 'code' in expected) return expected;
    const { states, newest } = this.replay;
    return {
      ...expected,
      header: header(between(states[this.replay.indexOf(arrivedIndex)]!.keys.revision, newest.keys.revision)),
    };
  }
}

/** Whether an entry holds a request, apart from what a member fills in. */
function isEntryOf({ method, request }: Call, entry: Call): boolean {
  if (method !== entry.method) return false;
  if ('password' in request) return request['name'] === entry.request['name'];
  const { ttl: _ttl, noValueOnSuccess: _noValue, ...logged }: Record<string, unknown> = request;
  for (const name of ['ID', 'expiration'])
    if (logged[name] === 0n && method !== 'LeaseRevoke') logged[name] = entry.request[name];
  if (method === 'LeaseGrant') logged['TTL'] = granted(request['TTL'] as number);
  return difference(logged, entry.request) === undefined;
}

/** Whether the API lets a member respond from its own state, however old. */
function mayBeStale({ method, request }: Call, actual: Expected): boolean {
  if (method === 'v2') return request['method'] === 'GET' && !request['quorum'];
  if (method === 'LeaseKeepAlive') return actual['code'] === GrpcCode.PermissionDenied;
  if (method !== 'Txn') return request['serializable'] === true;
  const ops = flatten({ requestTxn: request } as Op).slice(1);
  return ops.length > 0 && ops.every(({ requestRange }) => requestRange?.serializable);
}
