// Serves the lease renewals and TTL requests that followers forward to the leader.
import { GrpcCode } from '@quorate/base';
import {
  DecodeError,
  LeaseInternalRequest,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveResponse,
  ResponseHeader,
} from '@quorate/proto';
import { type HttpRequest, type HttpResponse, readBody } from '@quorate/wire';
import type { Forwarder, KeepAliveSink, MemberApi, TimeToLiveSink } from '../../contracts/member-api.ts';
import { forwarderIn } from '../http/headers.ts';
import { LEASES_INTERNAL_PATH, LEASES_PATH } from '../http/paths.ts';
import { fail, respond } from '../http/respond.ts';
import { MAX_LEASE_REQUEST_BYTES } from '../limits.ts';
import type { PeerPortParts } from '../port-parts.ts';
import { encodeLeaseResponse } from './lease-response.ts';
import { renewBatch } from './renewal-batch.ts';

const BINARY = 'application/octet-stream';
const PROTOBUF = 'application/protobuf';
const LEASE_NOT_FOUND = 'lease not found';
const LEASE_TIMEOUT = 'waiting for node to catch up its applied index has timed out';

export function serveLease(
  parts: PeerPortParts,
  request: HttpRequest,
  response: HttpResponse,
  path: string,
): void {
  if (request.method !== 'POST') {
    fail(response, 405, 'Method Not Allowed');
    return;
  }
  const { member } = parts;
  readBody(request, MAX_LEASE_REQUEST_BYTES, (body) => {
    if (body === undefined) {
      fail(response, 400, 'error reading body');
      return;
    }
    // Only the leader tracks lease expiry. The follower retries a misdirected request.
    if (!member.isLeader()) {
      fail(response, 400, 'not a primary lessor');
      return;
    }
    const forwarder = forwarderIn(request.headers);
    try {
      if (path === LEASES_PATH) renew(member, body, response, forwarder);
      else if (path === LEASES_INTERNAL_PATH) timeToLive(member, body, response, forwarder);
      else
        renewBatch(
          member.lease,
          parts.clock,
          body,
          (ttls) => respond(response, 200, BINARY, ttls),
          forwarder,
        );
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      fail(response, 400, 'error unmarshalling request');
    }
  });
}

function renew(member: MemberApi, body: Buffer, response: HttpResponse, forwarder?: Forwarder): void {
  const { ID } = LeaseKeepAliveRequest.decode(body);
  const sink: KeepAliveSink = {
    cancelled: false,
    renewed: (TTL) => {
      if (TTL === 0) fail(response, 404, LEASE_NOT_FOUND);
      else
        respond(
          response,
          200,
          PROTOBUF,
          LeaseKeepAliveResponse.encode(LeaseKeepAliveResponse.create({ ID, TTL })),
        );
    },
    failed: () => fail(response, 408, LEASE_TIMEOUT),
  };
  member.lease.keepAlive(ID, sink, undefined, forwarder);
}

function timeToLive(member: MemberApi, body: Buffer, response: HttpResponse, forwarder?: Forwarder): void {
  const { leaseTimeToLiveRequest } = LeaseInternalRequest.decode(body);
  if (leaseTimeToLiveRequest === undefined) {
    fail(response, 400, 'error unmarshalling request');
    return;
  }
  const { ID, keys: withKeys } = leaseTimeToLiveRequest;
  const answered = (TTL: number, grantedTTL: number, keyFields: Uint8Array): void => {
    const lease = LeaseTimeToLiveResponse.create({ header: ResponseHeader.create(), ID, TTL, grantedTTL });
    if (TTL < 0) fail(response, 404, LEASE_NOT_FOUND);
    else respond(response, 200, PROTOBUF, encodeLeaseResponse({ response: lease, keyFields }));
  };
  const sink: TimeToLiveSink = {
    cancelled: false,
    answered,
    // Report an oversized response as 507. A follower retries after any other failure, so its client would see only a timeout.
    failed: ({ code, message }) =>
      code === GrpcCode.ResourceExhausted ? fail(response, 507, message) : fail(response, 408, LEASE_TIMEOUT),
  };
  member.lease.timeToLive(ID, withKeys, sink, forwarder);
}
