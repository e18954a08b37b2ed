// Requests that a follower forwards for its clients, because only the leader tracks lease expiry and decides
// promotions.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import {
  LeaseInternalRequest,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
} from '@quorate/proto';
import type { Forwarder } from '../../contracts/member-api.ts';
import type { PeerAnswer, PeerHttpClient, PeerRequest } from '../http/client.ts';
import { forwarderHeaders } from '../http/headers.ts';
import { LEASES_BATCH_PATH, LEASES_INTERNAL_PATH, LEASES_PATH, PROMOTE_PATH } from '../http/paths.ts';
import type { UrlPicker } from '../http/url-picker.ts';
import { MAX_LEASE_ANSWER_BYTES, STREAM_TIMEOUT_MS } from '../limits.ts';
import { decodeLeaseResponse } from './lease-response.ts';

/**
 * A Go leader does not say why a promotion failed. Usually it is auth: etcd 3.4
 * ignores a forwarded token, and a certificate cannot be forwarded.
 */
const promotionFailed = new EtcdError(
  GrpcCode.Unknown,
  'etcdserver: the forwarded promotion failed on the leader; if auth is enabled, send it to the leader directly',
);

const PROTOBUF = { 'Content-Type': 'application/protobuf' };

/**
 * Tries the URLs in turn, starting with the last one that worked.
 * @throws EtcdError if the response is too large; Error if no URL responds
 */
async function fetchFromAnyUrl(
  client: PeerHttpClient,
  picker: UrlPicker,
  request: Omit<PeerRequest, 'url' | 'timeoutMs'>,
): Promise<PeerAnswer> {
  let lastError: unknown = new Error('the leader has no URL');
  for (let tries = picker.urls.length; tries > 0; tries--) {
    const url = picker.pick();
    try {
      return await client.fetch({ ...request, url, timeoutMs: STREAM_TIMEOUT_MS });
    } catch (error) {
      if (error instanceof EtcdError) throw error;
      picker.failed(url);
      lastError = error;
    }
  }
  throw lastError;
}

function textOf(reply: PeerAnswer): string {
  return reply.body.toString('utf8').trim();
}

/** The TTL in seconds, or 0 if the lease does not exist. @throws Error */
export async function renewLease(
  client: PeerHttpClient,
  picker: UrlPicker,
  leaseId: bigint,
  forwarder?: Forwarder,
): Promise<number> {
  const body = LeaseKeepAliveRequest.encode(LeaseKeepAliveRequest.create({ ID: leaseId }));
  const reply = await fetchFromAnyUrl(client, picker, {
    method: 'POST',
    path: LEASES_PATH,
    headers: { ...PROTOBUF, ...forwarderHeaders(forwarder) },
    body,
  });
  if (reply.status === 404) return 0;
  if (reply.status !== 200) throw new Error(`lease: unknown error(${textOf(reply)})`);
  const response = LeaseKeepAliveResponse.decode(reply.body);
  if (response.ID !== leaseId) throw new Error('lease: renew id mismatch');
  return response.TTL;
}

/** See renewal-batch.ts. Undefined from Go etcd, which lacks the route. @throws Error */
export async function renewLeases(
  client: PeerHttpClient,
  picker: UrlPicker,
  ids: Buffer,
  forwarder?: Forwarder,
): Promise<Buffer | undefined> {
  const reply = await fetchFromAnyUrl(client, picker, {
    method: 'POST',
    path: LEASES_BATCH_PATH,
    headers: forwarderHeaders(forwarder),
    body: ids,
  });
  if (reply.status === 404) return undefined;
  if (reply.status !== 200) throw new Error(`lease: unknown error(${textOf(reply)})`);
  return reply.body;
}

/** Undefined if the lease does not exist. @throws EtcdError if its key list is too large; otherwise Error */
export async function leaseTimeToLive(
  client: PeerHttpClient,
  picker: UrlPicker,
  leaseId: bigint,
  withKeys: boolean,
  forwarder?: Forwarder,
): Promise<{ ttl: number; grantedTtl: number; keyFields: Uint8Array } | undefined> {
  const leaseTimeToLiveRequest = LeaseTimeToLiveRequest.create({ ID: leaseId, keys: withKeys });
  const body = LeaseInternalRequest.encode(LeaseInternalRequest.create({ leaseTimeToLiveRequest }));
  const reply = await fetchFromAnyUrl(client, picker, {
    method: 'POST',
    path: LEASES_INTERNAL_PATH,
    headers: { ...PROTOBUF, ...forwarderHeaders(forwarder) },
    body,
    maxAnswerBytes: MAX_LEASE_ANSWER_BYTES,
  });
  if (reply.status === 404) return undefined;
  if (reply.status === 507) throw new EtcdError(GrpcCode.ResourceExhausted, textOf(reply));
  if (reply.status !== 200) throw new Error(`lease: unknown error(${textOf(reply)})`);
  const decoded = decodeLeaseResponse(reply.body);
  if (decoded?.response.ID !== leaseId) throw new Error('lease: time to live id mismatch');
  const { response, keyFields } = decoded;
  return { ttl: response.TTL, grantedTtl: response.grantedTTL, keyFields };
}

/** The promotion errors that share status 412. */
const PROMOTION_ERRORS: readonly EtcdError[] = [errors.learnerNotReady, errors.memberNotLearner];

/** @throws EtcdError from the leader, or Error if the leader is unreachable */
export async function promoteMember(
  client: PeerHttpClient,
  picker: UrlPicker,
  id: bigint,
  token?: string,
): Promise<void> {
  const reply = await fetchFromAnyUrl(client, picker, {
    method: 'POST',
    path: `${PROMOTE_PATH}${id}`,
    headers: token === undefined ? {} : { Authorization: token },
    body: new Uint8Array(0),
  });
  switch (reply.status) {
    case 200:
      return;
    case 404:
      throw errors.memberNotFound;
    case 408:
      throw errors.timeout;
    case 412: {
      const text = textOf(reply);
      const known = PROMOTION_ERRORS.find((error) =>
        text.includes(error.message.replace('etcdserver: ', '')),
      );
      throw known ?? new Error(`member promote: unknown error(${text})`);
    }
    default:
      if (textOf(reply).includes('Internal Server Error')) throw promotionFailed;
      throw new Error(`member promote: unknown error(${textOf(reply)})`);
  }
}
