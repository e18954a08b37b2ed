// Serves `POST /raft` and `GET /raft/stream/{kind}/{id}`.
import { hex64, parseHex64 } from '@quorate/base';
import { deliveredBytes } from '@quorate/host';
import { DecodeError, RaftMessage } from '@quorate/proto';
import { type HttpRequest, type HttpResponse, readBody } from '@quorate/wire';
import { extensionHeaders, headerText } from '../http/headers.ts';
import { STREAM_PATHS, type StreamKind } from '../http/paths.ts';
import { disconnect, fail, noContent, requireMethod } from '../http/respond.ts';
import { admit, recordSender, rejectRemoved } from '../http/sender-check.ts';
import { MAX_MESSAGE_BYTES } from '../limits.ts';
import type { PeerPortParts } from '../port-parts.ts';

export function servePipeline(parts: PeerPortParts, request: HttpRequest, response: HttpResponse): void {
  if (!requireMethod(request, response, 'POST') || !admit(parts, request, response)) return;
  recordSender(parts, request);
  readBody(request, MAX_MESSAGE_BYTES, (body) => {
    if (body === undefined) {
      fail(response, 400, 'error reading raft message');
      return;
    }
    let message: RaftMessage;
    try {
      message = RaftMessage.decode(body);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      fail(response, 400, 'error unmarshalling raft message');
      return;
    }
    if (rejectRemoved(parts, request, message, response)) return;
    parts.transport.receive(message);
    noContent(response);
  });
}

export function serveStream(
  parts: PeerPortParts,
  request: HttpRequest,
  response: HttpResponse,
  path: string,
): void {
  if (!requireMethod(request, response, 'GET')) return;
  const { transport, logger } = parts;
  response.setHeader('X-Server-Version', transport.identity.serverVersion);
  for (const [name, value] of Object.entries(extensionHeaders(transport.identity)))
    response.setHeader(name, value);
  if (!admit(parts, request, response)) return;
  const slash = path.lastIndexOf('/');
  const directory = path.slice(0, slash);
  const kind = (Object.keys(STREAM_PATHS) as StreamKind[]).find((name) => STREAM_PATHS[name] === directory);
  if (kind === undefined) {
    fail(response, 404, 'invalid path');
    return;
  }
  const from = parseHex64(path.slice(slash + 1));
  if (from === undefined) {
    fail(response, 404, 'invalid from');
    return;
  }
  const fields = {
    'local-member-id': hex64(transport.identity.id),
    'remote-peer-id-from': hex64(from),
  };
  if (transport.isRemoved(from)) {
    logger.warn('rejected stream from remote peer because it was removed', fields);
    fail(response, 410, 'removed member');
    return;
  }
  const peer = transport.peers.get(from);
  if (peer === undefined) {
    // The sender may have been added by an entry that is not applied here yet. Responses must still reach it.
    const urls = headerText(request.headers, 'x-peerurls');
    if (urls !== '') transport.addRemote(from, urls.split(','));
    logger.warn('refused a stream from an unknown member', fields);
    fail(response, 404, 'error sender not found');
    return;
  }
  const to = headerText(request.headers, 'x-raft-to');
  if (to !== hex64(transport.identity.id)) {
    logger.warn('ignored streaming request; ID mismatch', { ...fields, 'remote-peer-id-header': to });
    fail(response, 412, 'to field mismatch');
    return;
  }
  peer.status.noteHeaders(request.headers);
  response.statusCode = 200;
  response.flushHeaders();
  transport.attach(from, kind, {
    response,
    progress: () => deliveredBytes(request.socket),
    destroy: () => disconnect(request, response),
  });
}
