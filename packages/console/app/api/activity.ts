// The data of `etcdctl top`. Each member reports only the requests that it has received.
import {
  type Activity,
  type Bytes,
  mergeActivity,
  readActivity,
  readSpace,
  SPACE_PATH,
  type Space,
  TOP_PATH,
} from '@quorate/admin';
import { MAINTENANCE_TIMEOUT_MS, PROBE_TIMEOUT_MS } from '../limits.ts';
import { type Member, quorateBase } from './cluster.ts';
import { call } from './gateway.ts';
import { ApiError, isKind } from './http.ts';
import { isGoEtcd } from './scrape.ts';

const UNSUPPORTED = 'Go etcd records no activity.';

export interface ActivityReport {
  /** Undefined if no member has reported. */
  readonly activity: Activity | undefined;
  readonly missing: readonly { readonly name: string; readonly reason: string }[];
}

async function callActivity(
  path: string,
  request: object,
  options: Parameters<typeof call>[2],
): Promise<unknown> {
  try {
    return await call(path.replace('/v3/', ''), request, options);
  } catch (error) {
    const { message } = error as Error;
    if (/not found|unknown (service|method)/i.test(message)) throw new ApiError('other', UNSUPPORTED);
    throw message.includes('retry later')
      ? new ApiError('unavailable', 'Waiting for another scan to finish.')
      : error;
  }
}

async function readMember(member: Member, signal: AbortSignal): Promise<Activity | string> {
  const { name, base } = member;
  if (base === undefined) return 'This page cannot reach it.';
  if (isGoEtcd(member)) return UNSUPPORTED;
  try {
    const options = { base, signal, timeoutMs: PROBE_TIMEOUT_MS, isOptional: true };
    return readActivity(await callActivity(TOP_PATH, {}, options), name);
  } catch (error) {
    if (isKind(error, 'forbidden')) throw error;
    return isKind(error, 'unauthenticated')
      ? 'It does not know this session. Sign in again.'
      : (error as Error).message;
  }
}

export async function readClusterActivity(
  members: readonly Member[],
  signal: AbortSignal,
): Promise<ActivityReport> {
  const results = await Promise.all(members.map((member) => readMember(member, signal)));
  const reported = results.filter((result) => typeof result !== 'string');
  return {
    activity: reported.length > 0 ? mergeActivity(reported) : undefined,
    missing: results.flatMap((reason, at) =>
      typeof reason === 'string' ? [{ name: members[at]!.name, reason }] : [],
    ),
  };
}

/** Scans a Quorate member's whole store. With a folder, the rows are its children; otherwise prefixes of any depth. */
export async function measureSpace(signal: AbortSignal, folder?: Bytes): Promise<Space> {
  const request = folder === undefined ? {} : { prefix: btoa(folder), children: true };
  const base = quorateBase();
  const options = { base, signal, timeoutMs: MAINTENANCE_TIMEOUT_MS };
  return readSpace(await callActivity(SPACE_PATH, request, options));
}
