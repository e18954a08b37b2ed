// Draws requests for /v2/keys, and converts between them and HTTP.
import { V2Request } from '@quorate/proto';
import type { Expected } from '../model/expected.ts';
import type { State } from '../model/state.ts';
import type { V2Call } from '../model/v2.ts';
import type { Draw } from '../simulation/draw.ts';
import { drawValue, type Scope, V2_DIRECTORY } from './scope.ts';

const FILES = ['/a', '/b', '/d/a', '/d/b', '/d/e/a', '/dd'].map((path) => V2_DIRECTORY + path);
const DIRECTORIES = ['', '/d', '/d', '/d/e', '/q'].map((path) => V2_DIRECTORY + path);
/**
 * The root and hidden paths. They are drawn only if the cluster is not shared, because the simulator's other v2 watchers need to
 * see every key.
 */
const UNSHARED_PATHS = ['', '', '/_hidden/a', `${V2_DIRECTORY}/d/_hidden`, `${V2_DIRECTORY}/_hidden`];
const NANOS_PER_MS = 1_000_000n;

export function drawV2(draw: Draw, { v2 }: State, scope: Scope): V2Call {
  const kind = draw.weighted({ GET: 5, PUT: 10, POST: 1, DELETE: 3, wait: 2 })!;
  const isForDirectory = kind === 'POST' || draw.chance(kind === 'PUT' ? 0.15 : 0.4);
  const paths = isForDirectory === draw.chance(0.95) ? DIRECTORIES : FILES;
  const path = draw.pick(!scope.isShared && draw.chance(0.12) ? UNSHARED_PATHS : paths);
  const node = v2.nodes.find(({ key }) => key === path);
  const request: V2Call = V2Request.create({ method: kind, path });
  if (kind !== 'PUT' && kind !== 'POST') request.recursive = draw.chance(0.5);
  if (kind === 'GET') return { ...request, sorted: draw.chance(0.5), quorum: draw.chance(0.5) };
  if (kind === 'wait') {
    const stream = draw.chance(0.3);
    // A streaming watch gets no start index, because Go etcd would send it only the first of the past events.
    const since = stream || draw.chance(0.3) ? 0 : Math.max(1, v2.index + draw.whole(-15, 3));
    return { ...request, method: 'GET', wait: true, stream, since };
  }
  request.dir = isForDirectory && draw.chance(kind === 'POST' ? 0.2 : 0.8);
  if (draw.chance(0.15)) request.prevValue = (draw.chance(0.7) && node?.value?.slice(0, 500)) || 'other';
  if (draw.chance(0.15))
    request.prevIndex =
      draw.pick([node?.modifiedIndex, node?.modifiedIndex, node?.createdIndex, v2.index]) || 1;
  if (kind === 'DELETE') return request;
  if (draw.chance(0.35)) request.prevExist = draw.chance(0.6);
  if (draw.chance(0.1)) request.refresh = true;
  else if (!request.dir)
    request.val = drawValue(draw, scope).toString('base64') + draw.pick(['', '', ' é€<"\n&']);
  if (request.refresh || draw.chance(0.2)) return { ...request, ttl: draw.pick(scope.ttls) };
  return { ...request, noValueOnSuccess: draw.chance(0.1) };
}

export interface V2Http {
  readonly method: string;
  readonly url: string;
  readonly headers: Record<string, string>;
  readonly body: string;
}

export function toHttp({ method, path, val, since, ...rest }: V2Call): V2Http {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries({ ...rest, value: val, waitIndex: since }))
    if (value || (name === 'prevExist' && value === false)) parameters.set(name, String(value));
  const url = `/v2/keys${path || '/'}`;
  if (method === 'GET' || method === 'DELETE')
    return { method, url: `${url}?${parameters}`, headers: {}, body: '' };
  return {
    method,
    url,
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
    body: String(parameters),
  };
}

/** Bounds of the member's wall clock while it served a request. */
export interface WallTimes {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Whether `ttl` equals the seconds until the expiration, rounded up, at some time within the bounds. */
function hasTtl(expiration: bigint, ttl: number, { fromMs, toMs }: WallTimes): boolean {
  const atMs = Number(expiration / NANOS_PER_MS);
  // etcd rounds a negative TTL up by a further second.
  const extra = atMs <= toMs + 1 ? 1 : 0;
  return ttl >= Math.ceil((atMs - toMs - 1) / 1000) && ttl <= Math.ceil((atMs - fromMs + 1) / 1000) + extra;
}

/** Whether a member can have chosen this expiration for a request. */
export function isExpirationOf({ ttl }: V2Call, expiration: bigint, { fromMs, toMs }: WallTimes): boolean {
  if (ttl === undefined) return expiration === 0n;
  const startMs = Number(expiration / NANOS_PER_MS) - ttl * 1000;
  return startMs >= fromMs - 1 && startMs <= toMs + 1;
}

/** The model has no clock, so each `ttl` is checked here. One that is wrong or absent becomes a field that the model does not expect. */
export function parseV2Body(text: string, times: WallTimes): Expected {
  return JSON.parse(text, (_, value: { expiration?: string; ttl?: number }) => {
    if (value.expiration === undefined) return value;
    const { ttl, ...node } = value;
    const fraction = /\.(\d+)/.exec(value.expiration)?.[1] ?? '';
    const expiration =
      BigInt(Date.parse(value.expiration)) * NANOS_PER_MS + BigInt(fraction.padEnd(9, '0').slice(3));
    return { ...node, expiration, wrongTtl: !hasTtl(expiration, ttl ?? 0, times) && String(ttl) };
  });
}
