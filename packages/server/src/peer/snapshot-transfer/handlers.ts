// Serves `/raft/snapshot`: POST receives a snapshot, GET downloads one, and OPTIONS lists the accepted formats.
import { errors, isError, parseHex64 } from '@quorate/base';
import { deliveredBytes } from '@quorate/host';
import { DecodeError } from '@quorate/proto';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import { headerText } from '../http/headers.ts';
import { disconnect, fail, noContent, requireMethod, respond, TEXT } from '../http/respond.ts';
import { admit, recordSender, rejectRemoved } from '../http/sender-check.ts';
import type { PeerPortParts } from '../port-parts.ts';
import { BBOLT_FORM, PAGES_FORM } from './body.ts';
import { TICKET_HEADER } from './confirmation.ts';

export function serveSnapshot(parts: PeerPortParts, request: HttpRequest, response: HttpResponse): void {
  if (request.method === 'GET') {
    void serveDownload(parts, request, response);
    return;
  }
  if (request.method === 'OPTIONS') {
    // A Quorate extension: lists the store formats that this member accepts.
    response.setHeader('Accept-Post', `${BBOLT_FORM}, ${PAGES_FORM}`);
    response.setHeader('Allow', 'GET, POST, OPTIONS');
    respond(response, 200, TEXT, '');
    return;
  }
  if (!requireMethod(request, response, 'POST') || !admit(parts, request, response)) return;
  recordSender(parts, request);
  const { snapshots, transport, logger } = parts;
  if (snapshots === undefined) {
    request.resume();
    fail(response, 500, 'this member does not accept snapshots');
    return;
  }
  snapshots.receive(request).then(
    async (message) => {
      const isRejected = rejectRemoved(parts, request, message, response);
      if (!isRejected) transport.receive(message);
      await snapshots.settle(message);
      if (!isRejected) noContent(response);
    },
    (error: unknown) => {
      const reason = isError(error) ? error.message : String(error);
      logger.warn('failed to save incoming database snapshot', { error: reason });
      request.resume();
      fail(response, error instanceof DecodeError ? 400 : 500, `failed to save KV snapshot (${reason})`);
    },
  );
}

/** Sends the current state to a member of the cluster. A quarantined member refuses, because its data is suspect. */
async function serveDownload(
  parts: PeerPortParts,
  request: HttpRequest,
  response: HttpResponse,
): Promise<void> {
  if (!admit(parts, request, response)) return;
  const { snapshotServer, member, transport } = parts;
  const progress = (): number => deliveredBytes(request.socket);
  const from = parseHex64(headerText(request.headers, 'x-server-from'));
  const sender = from === undefined ? undefined : member.membership.member(from);
  if (sender === undefined) return fail(response, 403, 'error sender not found');
  const isConfirmed = await snapshotServer?.isConfirmed(
    sender.peerURLs,
    headerText(request.headers, TICKET_HEADER),
  );
  // The member may have stopped, or removed the sender, during the wait.
  if (transport.isStopped) fail(response, 503, 'the member is stopping');
  else if (isConfirmed === false || transport.isRemoved(sender.id))
    fail(
      response,
      403,
      `the member at ${sender.peerURLs} has not confirmed this download; check that this URL leads to it`,
    );
  else if (member.isQuarantined()) fail(response, 503, errors.corrupt.message);
  else if (
    snapshotServer?.serve(sender.id, response, () => disconnect(request, response), progress) !== true
  ) {
    fail(response, 503, 'this member cannot provide a snapshot now');
  }
}
