// Rounds of drawn v3 requests, each with a watch stream of its own. Auth is enabled for the second half.
import assert from 'node:assert/strict';
import { services, WatchCreateRequest } from '@quorate/proto';
import {
  type Call,
  Draw,
  KEYS,
  PASSWORD,
  type Scope,
  type State,
  toPlain,
  USERS,
  type V3Method,
  V3Requests,
} from '@quorate/simulator';
import { V3Session } from './v3-session.ts';

/** No lease expires during a test. */
const SCOPE: Scope = { isShared: false, ttls: [1000, 5000, 9_000_000_000], maxValueBytes: 5000 };
const ROUND_REQUESTS = 50;

export interface V3Target {
  readonly port: number;
  /**
   * In Go etcd, the response to a create request can overtake a progress response, and a new watch can get the last events of a
   * cancelled one with its ID. A stream's other requests then wait until all its watches are created.
   */
  readonly reordersWatchResponses?: true;
  /**
   * If a txn deletes a key and puts it again, a compaction at that revision makes Go etcd lose the value, and the next read ends its
   * process. Such a compaction is then not sent.
   */
  readonly losesRecreatedKeys?: true;
}

export async function compareV3(target: V3Target, seed: number, requests: number): Promise<void> {
  const session = new V3Session(target.port);
  const draw = new Draw(seed, 'v3');
  try {
    for (let sent = 0; sent < requests / 2; sent += ROUND_REQUESTS) await round(session, draw, target);
    await session.asRoot('AuthEnable');
    await session.asRoot('UserAdd', { name: 'root', password: PASSWORD });
    await session.asRoot('AuthEnable');
    await session.asRoot('UserGrantRole', { user: 'root', role: 'root' });
    await session.asRoot('AuthEnable');
    for (let sent = 0; sent < requests / 2; sent += ROUND_REQUESTS) await round(session, draw, target);
    await session.asRoot('AuthDisable');
    await session.asRoot('AuthStatus');
    await largeValues(session, draw);
  } finally {
    session.close();
  }
  const wanted = [
    ...Object.keys({ ...services.KV, ...services.Lease }),
    'etcdserver: permission denied',
    'fragment',
  ];
  assert.deepEqual(
    wanted.filter((name) => !session.seen.has(name)),
    [],
    'the run reaches every method, a denial and a fragment',
  );
}

async function round(session: V3Session, draw: Draw, target: V3Target): Promise<void> {
  const drawUser = (): string => {
    const { enabled, users } = session.state.auth;
    return draw.pick(['root', ...USERS.filter((user) => enabled && users.has(user))]);
  };
  const as = (user: string): V3Requests => new V3Requests(draw, session.state, SCOPE, user);
  // These come before the stream is opened, because they may invalidate its token.
  for (let sent = 0; sent < 6; sent++) await session.call(as(sent === 0 ? drawUser() : 'root').auth());
  const watcher = drawUser();
  const watches = await session.watch(watcher);
  const postponed = [];
  for (let sent = 6; sent < ROUND_REQUESTS; sent++) {
    if (sent < 10 || draw.chance(0.08)) {
      const request = as(watcher).watch();
      if (target.reordersWatchResponses && request.createRequest === undefined) postponed.push(request);
      else await watches.send(request);
    } else if (draw.chance(0.15)) await session.call(as(drawUser()).compare());
    else {
      const call = as(drawUser()).data();
      if (!(target.losesRecreatedKeys && compactsAtRecreation(call, session.state))) await session.call(call);
    }
  }
  for (const request of postponed) await watches.send(request);
  await watches.finish();
}

function compactsAtRecreation({ method, request }: Call<V3Method>, state: State): boolean {
  if (method !== 'Compact') return false;
  let keys: State['keys'] | undefined = state.keys;
  while (keys !== undefined && keys.revision !== request['revision']) keys = keys.previous;
  const changes = keys?.changes ?? [];
  return changes.some(
    ({ key, version }, at) => version === 0 && changes.slice(at + 1).some((later) => later.key === key),
  );
}

/** Responses that are large enough to be sent in chunks and fragments. */
async function largeValues(session: V3Session, draw: Draw): Promise<void> {
  const all = { key: '\0', rangeEnd: '\0' };
  const watches = await session.watch('root');
  for (const fragment of [false, true])
    await watches.send({
      createRequest: { ...toPlain(WatchCreateRequest.create()), ...all, prevKv: true, fragment },
    });
  for (const key of KEYS)
    await session.asRoot('Put', {
      key,
      value: ''.padEnd(draw.whole(200_000, 300_000), String(draw.between(0, 1))),
    });
  await session.asRoot('Range', all);
  await session.asRoot('RangeStream', all);
  await session.asRoot('DeleteRange', { ...all, prevKv: true });
  await watches.finish();
}
