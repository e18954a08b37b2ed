// Both sides of etcd's `GET /members/hashkv`, which has a JSON body.
import { errors, hex64, isError } from '@quorate/base';
import {
  compareHistories,
  type History,
  MvccError,
  MvccErrorKind,
  type MvccStore,
  type RevisionHash,
} from '@quorate/storage';
import type { PeerReport } from '../../contracts/peer-report.ts';
import type { SizedStore } from '../../contracts/startup.ts';
import type { PeerAnswer, PeerHttpClient } from '../http/client.ts';
import { headerText, senderReport } from '../http/headers.ts';
import { HASH_PATH, VERSION_PATH } from '../http/paths.ts';
import { CLUSTER_ID_MISMATCH, HISTORY_MISMATCH } from '../http/refusal.ts';
import { HASH_BYTES_PER_MS, HASH_PROBE_TIMEOUT_MS } from '../limits.ts';

/** etcd's error texts. Members distinguish the two cases by the text alone. */
const COMPACTED = errors.compacted.message.replace('etcdserver: ', '');
const FUTURE_REVISION = errors.futureRevision.message.replace('etcdserver: ', '');

/** A member's hash of its store at a revision. */
export interface PeerHash {
  readonly hash: number;
  readonly compactRevision: number;
  /** The member's current revision. */
  readonly revision: number;
}

/** A member's hash, or the reason that there is none. */
export type HashAnswer =
  | {
      readonly kind: 'hash';
      readonly url: string;
      readonly found: PeerHash;
      /** Go etcd does not identify the responder. */
      readonly responder?: Pick<PeerReport, 'memberId' | 'history'>;
    }
  /** The member has compacted the requested revision. */
  | { readonly kind: 'compacted' }
  /** The member has not reached the requested revision. */
  | { readonly kind: 'future' }
  | { readonly kind: 'failed'; readonly error: string };

export interface HashQuestion {
  readonly urls: readonly string[];
  readonly clusterId: bigint;
  readonly revision: number;
  readonly timeoutMs: number;
  /** Check `/version` first, so that a member that is still starting causes no long wait. */
  readonly probe: boolean;
}

/** Adds the time for hashing to a timeout, assuming that the peers' stores are about as large as the local one. */
export function hashTimeoutMs(timeoutMs: number, backend: SizedStore): number {
  return timeoutMs + Math.ceil(backend.size().bytesInUse / HASH_BYTES_PER_MS);
}

/** Requests a member's hash, trying its URLs in order. Never rejects. */
export type AskHash = (request: HashQuestion) => Promise<HashAnswer>;

/** The HTTP response to a hash request. */
export interface HashReply {
  readonly status: number;
  /** JSON with status 200, else a line of text. */
  readonly body: string;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** An integer field, or 0 if it is absent. @throws Error if it has another type */
function integer(object: Readonly<Record<string, unknown>>, name: string): number {
  const value = object[name] ?? 0;
  if (typeof value !== 'number' || !Number.isInteger(value)) throw new Error(`${name} is not an integer`);
  return value;
}

/** The requested revision, or undefined if the body is malformed. */
function revisionOf(body: Uint8Array): number | undefined {
  try {
    const value: unknown = JSON.parse(Buffer.from(body).toString('utf8'));
    if (value === null) return 0;
    return isObject(value) ? integer(value, 'revision') : undefined;
  } catch {
    return undefined;
  }
}

/** Zero fields are omitted, as by Go's encoding/json. */
function hashBody(found: RevisionHash): string {
  const { hash, compactRevision, hashRevision, currentRevision } = found;
  return JSON.stringify({
    header: currentRevision === 0 ? {} : { revision: currentRevision },
    ...(hash === 0 ? {} : { hash }),
    ...(compactRevision === 0 ? {} : { compact_revision: compactRevision }),
    ...(hashRevision === 0 ? {} : { hash_revision: hashRevision }),
  });
}

/** Computes the response to a peer's hash request. */
export async function answerHash(
  kv: MvccStore,
  clusterId: bigint,
  requestClusterId: string,
  body: Uint8Array,
): Promise<HashReply> {
  if (requestClusterId !== '' && requestClusterId !== hex64(clusterId)) {
    return { status: 412, body: CLUSTER_ID_MISMATCH };
  }
  const revision = revisionOf(body);
  if (revision === undefined) return { status: 400, body: 'error unmarshalling request' };
  try {
    const found = await kv.hashByRevision(revision);
    // Report an incomparable hash as compacted, which every release skips. The peer
    // would otherwise take the difference for corruption.
    if (found.isIncomparable === true) return { status: 400, body: COMPACTED };
    return { status: 200, body: hashBody(found) };
  } catch (error) {
    if (error instanceof MvccError && error.kind === MvccErrorKind.compacted) {
      return { status: 400, body: COMPACTED };
    }
    if (error instanceof MvccError && error.kind === MvccErrorKind.futureRevision) {
      return { status: 400, body: FUTURE_REVISION };
    }
    return { status: 500, body: isError(error) ? error.message : String(error) };
  }
}

/** @throws Error if the response is malformed */
function parseHash(response: PeerAnswer): PeerHash {
  const value: unknown = JSON.parse(response.body.toString('utf8'));
  if (!isObject(value)) throw new Error('invalid hash response');
  const header = value['header'] ?? {};
  if (!isObject(header)) throw new Error('the response has no header');
  return {
    hash: integer(value, 'hash'),
    compactRevision: integer(value, 'compact_revision'),
    revision: integer(header, 'revision'),
  };
}

async function fetchHash(client: PeerHttpClient, url: string, request: HashQuestion): Promise<HashAnswer> {
  if (request.probe) {
    const version = await client.fetch({
      method: 'GET',
      url,
      path: VERSION_PATH,
      timeoutMs: HASH_PROBE_TIMEOUT_MS,
    });
    if (version.status !== 200) throw new Error(version.body.toString('utf8').trim());
  }
  const clusterId = hex64(request.clusterId);
  const response = await client.fetch({
    method: 'GET',
    url,
    path: HASH_PATH,
    headers: { 'Content-Type': 'application/json', 'X-Etcd-Cluster-ID': clusterId },
    // Go omits a zero revision.
    body: Buffer.from(JSON.stringify(request.revision === 0 ? {} : { revision: request.revision })),
    timeoutMs: request.timeoutMs,
  });
  const text = response.body.toString('utf8').trim();
  if (response.status === 400 && text.includes(COMPACTED)) return { kind: 'compacted' };
  if (response.status === 400 && text.includes(FUTURE_REVISION)) return { kind: 'future' };
  if (response.status !== 200) throw new Error(`unknown error: ${text}`);
  const responseClusterId = headerText(response.headers, 'x-etcd-cluster-id');
  if (responseClusterId !== '' && responseClusterId !== clusterId) throw new Error(CLUSTER_ID_MISMATCH);
  const responder = senderReport(response.headers);
  return { kind: 'hash', url, found: parseHash(response), ...(responder === undefined ? {} : { responder }) };
}

/**
 * Discards a hash that does not come from member `id` with this history. A process on an old disk
 * at that member's URL has the same cluster ID, and would look corrupt.
 */
export function onlyFrom(id: bigint, history: History | undefined, answer: HashAnswer): HashAnswer {
  if (answer.kind !== 'hash' || answer.responder === undefined) return answer;
  const { responder, url } = answer;
  if (responder.memberId !== id)
    return { kind: 'failed', error: `member ${hex64(responder.memberId)} responds at ${url}` };
  const relation = compareHistories(history, responder.history);
  return relation === 'same' || relation === 'unknown' ? answer : { kind: 'failed', error: HISTORY_MISMATCH };
}

export function createHashAsker(client: PeerHttpClient): AskHash {
  return async (request) => {
    let error = 'the member has no URL';
    for (const url of request.urls) {
      try {
        return await fetchHash(client, url, request);
      } catch (thrown) {
        error = isError(thrown) ? thrown.message : String(thrown);
      }
    }
    return { kind: 'failed', error };
  };
}
