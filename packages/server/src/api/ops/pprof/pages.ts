// /debug/pprof/profile and /debug/pprof/heap, as `go tool pprof` requests them.
import { type Clock, EtcdError, errors } from '@quorate/base';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import type { MemberApi } from '../../../contracts/member-api.ts';
import type { RequestObserver } from '../../dispatch/completion.ts';
import { V2Call, type V2Response } from '../../dispatch/v2-call.ts';
import type { Profiler } from './profiler.ts';

const PAGE = /^(\/debug\/pprof\/(?:profile|heap))(?:\?(.*))?$/s;
const DEFAULT_SECONDS = 30;
const MAX_SECONDS = 300;
/** The longest allowed pause, as a fraction of the election timeout, which runs from the last heartbeat before the pause. */
const MAX_PAUSE_SHARE = 0.75;
const ROUTE = {
  service: 'profiles',
  methods: ['GET'],
  childMethods: undefined,
  read: 'cluster',
  write: 'cluster',
} as const;

const tooLong = (pauseMs: number): string =>
  `with its heap and its share of the CPU, a profile would pause this member for about ${pauseMs} ms, which could cause an election. ` +
  'While all members are up, profile one follower at a time with force=true in the query';

export interface ProfileNeeds {
  readonly member: Pick<MemberApi, 'memberId' | 'membership' | 'onStopping'>;
  /** Undefined if the runtime has none. */
  readonly profiler: Profiler | undefined;
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  readonly requestObserver?: RequestObserver | undefined;
  isRoot(call: V2Call): Promise<boolean>;
}

/** Makes a handler that returns false for other paths. */
export function profilePages(needs: ProfileNeeds): (request: HttpRequest, response: HttpResponse) => boolean {
  return (request, response) => {
    const [, path, query] = PAGE.exec(request.url ?? '') ?? [];
    if (path === undefined) return false;
    request.resume();
    response.isOpenEnded = true;
    // Wrap the request in a `V2Call`, so that it and its password check reach the audit log.
    const call = new V2Call({ ...ROUTE, path }, '', request, response, needs);
    serve(needs, call, new URLSearchParams(query)).catch((error: Error) =>
      refuse(call.response, error instanceof EtcdError ? 503 : 500, error.message),
    );
    return true;
  };
}

async function serve(needs: ProfileNeeds, call: V2Call, query: URLSearchParams): Promise<void> {
  const { profiler, electionTimeoutMs } = needs;
  const { response } = call;
  if (call.request.method !== 'GET') return refuse(response, 405, 'Method Not Allowed', { Allow: 'GET' });
  const unaudited = needs.requestObserver?.refusal?.(call.category);
  if (unaudited !== undefined) throw unaudited;
  call.isAuthorized = await needs.isRoot(call);
  if (!call.isAuthorized)
    return refuse(
      response,
      401,
      'a profile needs the password, token or certificate of a user with the root role',
    );
  if (profiler === undefined)
    return refuse(response, 501, 'this runtime has no inspector, which a profile needs');

  const isCpu = call.route.path.endsWith('profile');
  const seconds = Number(query.get('seconds') ?? DEFAULT_SECONDS);
  if (!isCpu && query.has('seconds'))
    return refuse(
      response,
      400,
      'a heap profile has no duration; take two, and compare them with -diff_base',
    );
  if (!(seconds > 0 && seconds <= MAX_SECONDS))
    return refuse(response, 400, `seconds must be a number above 0 and at most ${MAX_SECONDS}`);
  if (profiler.isBusy)
    return refuse(response, 409, 'another profile is running; try again when it has ended');

  profiler.isBusy = true;
  try {
    const mayPause = query.get('force') === 'true' || !isOneOfSeveralVoters(needs);
    // `expectedPauseMs` also blocks the thread, so wait before and after it to let heartbeats through.
    await wait(needs, response, electionTimeoutMs / 10);
    const pauseMs = mayPause ? 0 : profiler.expectedPauseMs();
    await wait(needs, response, electionTimeoutMs / 10);
    if (pauseMs > MAX_PAUSE_SHARE * electionTimeoutMs) return refuse(response, 503, tooLong(pauseMs));
    const body = await (isCpu ? profiler.cpu(() => wait(needs, response, seconds * 1000)) : profiler.heap());
    response.writeHead(200, { 'Content-Type': 'application/octet-stream', 'Content-Length': body.length });
    response.end(body);
  } finally {
    profiler.isBusy = false;
  }
}

/**
 * Whether pausing this member could cause an election. That holds for a follower too, because a leader steps down when the
 * followers that it needs are silent.
 */
function isOneOfSeveralVoters({ member }: ProfileNeeds): boolean {
  const voters = member.membership.members().filter(({ isLearner }) => !isLearner);
  return voters.length > 1 && voters.some(({ id }) => id === member.memberId);
}

/** Rejects as soon as the client leaves or the member stops. */
function wait({ member, clock }: ProfileNeeds, response: V2Response, ms: number): Promise<void> {
  let release: () => void;
  return new Promise<void>((resolve, reject) => {
    const abort = (): void => reject(errors.stopped);
    const timer = clock.setTimer(ms, resolve);
    const unsubscribe = member.onStopping(abort);
    release = () => {
      timer.cancel();
      unsubscribe();
    };
    response.on('close', abort);
    if (response.destroyed) abort();
  }).finally(() => release());
}

function refuse(
  response: V2Response,
  status: number,
  text: string,
  headers: Record<string, string> = {},
): void {
  // `go tool pprof` prints the text only if it finds these two headers.
  response.writeHead(status, { ...headers, 'Content-Type': 'text/plain; charset=utf-8', 'X-Go-Pprof': '1' });
  response.end(`${text}\n`);
}
