// Checks the sender of a Raft message, stream or snapshot: its cluster, history and version, and whether it was removed.
import { hex64, parseHex64 } from '@quorate/base';
import type { RaftMessage } from '@quorate/proto';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import type { PeerPortParts } from '../port-parts.ts';
import { headerText, senderOf } from './headers.ts';
import { HISTORY_MISMATCH, refusalOf } from './refusal.ts';
import { fail, JSON_TYPE, respond } from './respond.ts';

export function setClusterHeader(parts: PeerPortParts, response: HttpResponse): void {
  response.setHeader('X-Etcd-Cluster-ID', hex64(parts.member.clusterId));
}

/** Responds with 412 and returns false if the sender has another cluster ID or history, or an incompatible version. */
export function admit(parts: PeerPortParts, request: HttpRequest, response: HttpResponse): boolean {
  const { transport, logger } = parts;
  setClusterHeader(parts, response);
  const refusal = refusalOf(request.headers, transport.identity);
  if (refusal === undefined) return true;
  // A history mismatch is not logged here, because the member logs it with the reason.
  if (refusal === HISTORY_MISMATCH) parts.onRejected?.(senderOf(request.headers)?.peerURLs ?? []);
  else {
    logger.warn(
      refusal === 'cluster ID mismatch'
        ? 'request cluster ID mismatch'
        : 'refused a peer with an incompatible version',
      {
        'local-member-id': hex64(transport.identity.id),
        'local-member-cluster-id': hex64(transport.identity.clusterId),
        'local-member-server-version': transport.identity.serverVersion,
        'remote-peer-server-name': headerText(request.headers, 'x-server-from'),
        'remote-peer-server-version': headerText(request.headers, 'x-server-version'),
        'remote-peer-cluster-id': headerText(request.headers, 'x-etcd-cluster-id'),
      },
    );
  }
  fail(response, 412, refusal);
  request.resume();
  return false;
}

export function recordSender(parts: PeerPortParts, request: HttpRequest): void {
  const from = parseHex64(headerText(request.headers, 'x-server-from'));
  const sender = senderOf(request.headers);
  if (sender !== undefined) parts.transport.addRemote(sender.id, sender.peerURLs);
  if (from !== undefined) parts.transport.noteHeaders(from, request.headers);
}

/**
 * Responds with 403 and returns true if the sender was removed. The HTTP sender counts, not `message.from`: a follower
 * forwards other members' messages to the leader, and would take a 403 for its own removal.
 */
export function rejectRemoved(
  parts: PeerPortParts,
  request: HttpRequest,
  message: RaftMessage,
  response: HttpResponse,
): boolean {
  const from = parseHex64(headerText(request.headers, 'x-server-from')) ?? message.from;
  if (!parts.transport.isRemoved(from)) return false;
  parts.logger.warn('rejected Raft message from removed member', {
    'local-member-id': hex64(parts.member.memberId),
    'removed-member-id': hex64(from),
  });
  respond(response, 403, JSON_TYPE, '{"message":"cannot process message from removed member"}');
  return true;
}
