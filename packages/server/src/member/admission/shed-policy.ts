// What a sick member does with a call. Waiting is the default, as on Go etcd. Each exception relies on a reaction of the client
// that `npm run conformance -- incidents` tests. api/dispatch/shedding.ts carries the verdicts out.
import { type AnyMethodInfo, services } from '@quorate/proto';
import type { CallContext } from '@quorate/wire';
import type { Sickness } from '../../contracts/fitness.ts';

/**
 * - `go` and `quorate` send a unary call again after `tryElsewhere`, up to 100 times, and reopen watch and keep-alive streams.
 * - `grpc-js` (npm's etcd3) tries its other hosts after `UNAVAILABLE`, but shuns a host for 5 s after three errors.
 * - `grpc-java` (jetcd) repeats no write, but skips a member while it is connecting to it.
 * - `other` may leave a member only after a timeout, as Patroni does.
 */
export type ClientKind = 'go' | 'quorate' | 'grpc-js' | 'grpc-java' | 'other';

/**
 * The type of a call, and whether it is new or already in progress. `request` means a call that needs the cluster and has
 * certainly not been proposed.
 */
export type CallKind =
  | 'new-request'
  | 'waiting-request'
  | 'new-login'
  | 'waiting-login'
  | 'new-watch'
  | 'open-watch'
  | 'new-keep-alive'
  | 'open-keep-alive';

export interface Condition {
  readonly sickness: Sickness | undefined;
  /** See `Fitness`. */
  readonly isOutOfTouch?: boolean;
  /** Whether a call that requires a leader must fail with `no leader`. */
  readonly lacksLeader?: boolean;
}

export interface ShedCall {
  readonly client: ClientKind;
  readonly kind: CallKind;
  readonly requiresLeader: boolean;
}

export type ShedAction =
  /** The call is served, or waits, as on a healthy member. */
  | 'wait'
  /** The call waits, and the client must send later calls on a new connection, which a load balancer may route elsewhere. */
  | 'drain'
  /** Like `drain`, and the client's new connections to this member are delayed. */
  | 'drain-and-delay'
  /** The call is refused a few times, so that the client tries other members. It is admitted if the client keeps retrying here. */
  | 'offer'
  /** It is refused. An open watch is ended only if it can be resumed. */
  | 'refuse'
  /** The call is refused only after a long wait. */
  | 'refuse-late';

/** No client can be relied on to repeat a call with one request and a stream of responses, such as `RangeStream`. */
const NOT_RETRIED = new Set(
  Object.values(services)
    .flatMap((service): AnyMethodInfo[] => Object.values(service))
    .filter(({ serverStreaming, clientStreaming }) => serverStreaming && !clientStreaming)
    .map(({ path }) => path),
);

/** How the client reacts to a refusal of this call. */
export function clientKindOf(call: Pick<CallContext, 'header' | 'path'>): ClientKind {
  if (NOT_RETRIED.has(call.path)) return 'other';
  if (call.header('quorate-retries') === 'true') return 'quorate';
  const agent = call.header('user-agent') ?? '';
  if (agent.includes('grpc-go/') && call.header('client-api-version') !== undefined) return 'go';
  if (agent.includes('grpc-node-js/')) return 'grpc-js';
  return agent.includes('grpc-java') ? 'grpc-java' : 'other';
}

export function followsRefusals(client: ClientKind): boolean {
  return client === 'go' || client === 'quorate';
}

export function shedPolicy(condition: Condition, call: ShedCall): ShedAction {
  const { sickness, isOutOfTouch = false, lacksLeader = false } = condition;
  const { client, kind } = call;
  const failsHere = call.requiresLeader && lacksLeader;
  // Refuse keep-alives before the member counts as sick, because a short lease would have expired by then.
  // Refuse waiting logins too, because the Go client logs in before it opens a stream.
  if (isOutOfTouch && followsRefusals(client)) {
    if (kind === 'new-keep-alive') return failsHere ? 'offer' : 'refuse';
    if (kind === 'open-keep-alive' || kind === 'waiting-login') return 'refuse';
  }
  if (sickness === undefined || sickness.othersServe === 'no') return 'wait';
  if (followsRefusals(client)) return forRetryingClient(sickness, call, failsHere);
  if (kind !== 'new-request' || sickness.othersServe !== 'likely') return 'wait';
  if (sickness.isEnding === true || responds(sickness)) return 'wait';
  if (client === 'grpc-java') return 'drain-and-delay';
  if (client === 'grpc-js' && !failsHere) return 'refuse-late';
  return sickness.isLasting ? 'drain' : 'wait';
}

function forRetryingClient(
  sickness: Sickness,
  { kind, requiresLeader }: ShedCall,
  failsHere: boolean,
): ShedAction {
  const isLikely = sickness.othersServe === 'likely';
  const isBetterElsewhere = isLikely && !responds(sickness);
  switch (kind) {
    case 'new-request':
      if (!failsHere && !responds(sickness)) return 'refuse';
      return isLikely ? 'offer' : 'wait';
    case 'new-login':
      return isLikely ? 'offer' : 'wait';
    case 'waiting-request':
    case 'waiting-login':
      return isBetterElsewhere ? 'refuse' : 'wait';
    case 'open-keep-alive':
    case 'new-keep-alive':
      if (sickness.cause === 'no-leader') return requiresLeader ? 'wait' : 'refuse';
      // Accept a new stream: renewals need no disk, so a client that reconnects to this member can keep its leases alive.
      return isBetterElsewhere && kind === 'open-keep-alive' ? 'refuse' : 'wait';
    case 'new-watch':
      return isBetterElsewhere ? 'offer' : 'wait';
    case 'open-watch':
      return isBetterElsewhere && (requiresLeader || sickness.isLasting) ? 'refuse' : 'wait';
  }
}

/** Whether calls get a prompt response here: the stall is over, or the full disk still has its reserve. */
function responds({ cause, isLasting, isEnding = false }: Sickness): boolean {
  return cause === 'disk-full' ? !isLasting : cause !== 'no-leader' && isEnding;
}
