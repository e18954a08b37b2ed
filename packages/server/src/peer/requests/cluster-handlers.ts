// Serves requests about the cluster: its members, versions and downgrade state, learner promotion, hashes and probes.

import { type EtcdError, errors, hex64 } from '@quorate/base';
import { type HttpRequest, type HttpResponse, readBody } from '@quorate/wire';
import type { ReadSink } from '../../contracts/member-api.ts';
import { compareVersions, parseVersion } from '../../state/membership/version.ts';
import { extensionHeaders, headerText, senderReport } from '../http/headers.ts';
import { PROMOTE_PATH } from '../http/paths.ts';
import { rejectionIn } from '../http/refusal.ts';
import { fail, JSON_TYPE, requireMethod, respond } from '../http/respond.ts';
import { setClusterHeader } from '../http/sender-check.ts';
import { MAX_LEASE_REQUEST_BYTES, QUORUM_WAIT_MS } from '../limits.ts';
import type { PeerPortParts } from '../port-parts.ts';
import { probingBody } from '../prober.ts';
import { answerHash } from './hash.ts';
import { membersBody } from './members-json.ts';
import { encodeReport } from './report.ts';

export function serveProbe(parts: PeerPortParts, _request: HttpRequest, response: HttpResponse): void {
  respond(response, 200, JSON_TYPE, probingBody(parts.clock.wallMs()));
}

export function serveMembers(parts: PeerPortParts, request: HttpRequest, response: HttpResponse): void {
  if (!requireMethod(request, response, 'GET')) return;
  setClusterHeader(parts, response);
  respond(response, 200, JSON_TYPE, membersBody(parts.member.membership.members()));
}

/** Responds to any sender, because a rejected member must learn the reason. */
export function serveReport(
  { transport }: PeerPortParts,
  request: HttpRequest,
  response: HttpResponse,
): void {
  if (!requireMethod(request, response, 'GET')) return;
  const rejection = rejectionIn(request.headers, transport.identity);
  const report = transport.identity.report?.(senderReport(request.headers));
  if (report === undefined) fail(response, 404, '404 page not found');
  else respond(response, 200, JSON_TYPE, encodeReport({ ...report, rejection }));
}

export function serveVersion(parts: PeerPortParts, request: HttpRequest, response: HttpResponse): void {
  if (!requireMethod(request, response, 'GET')) return;
  const { serverVersion } = parts.transport.identity;
  const etcdcluster = parts.member.membership.clusterVersion() ?? 'not_decided';
  // A learner in a Go cluster reports at least the cluster version. An etcd 3.5 leader would
  // otherwise lower the cluster version to the learner's --cluster-version-limit.
  const [own, agreed] = [parseVersion(serverVersion), parseVersion(etcdcluster)];
  const isLower = own !== undefined && agreed !== undefined && compareVersions(own, agreed) < 0;
  const etcdserver = isLower && parts.member.isPassive() ? etcdcluster : serverVersion;
  respond(response, 200, JSON_TYPE, JSON.stringify({ etcdserver, etcdcluster }));
}

/**
 * Responds `true` or `false`: whether a downgrade is in progress. A joining member asks before it starts, and the
 * quorum may depend on its vote. If the read index does not arrive in time, the local state is returned. (Go etcd would
 * wait 7 s and then start anyway.)
 */
export function serveDowngradeEnabled(
  { member, clock }: PeerPortParts,
  request: HttpRequest,
  response: HttpResponse,
): void {
  if (!requireMethod(request, response, 'GET')) return;
  response.setHeader('X-Etcd-Cluster-ID', hex64(member.clusterId));
  const sink: ReadSink = {
    cancelled: false,
    ready: () => {
      timer.cancel();
      respond(response, 200, 'text/plain', String(member.membership.downgradeInfo().enabled));
    },
    failed: (error) => {
      timer.cancel();
      fail(response, 500, `failed linearized read: ${error.message}`);
    },
  };
  const timer = clock.setTimer(QUORUM_WAIT_MS, () => {
    sink.cancelled = true;
    sink.ready();
  });
  member.readBarrier(sink);
}

export function servePromote(
  parts: PeerPortParts,
  request: HttpRequest,
  response: HttpResponse,
  path: string,
): void {
  if (!requireMethod(request, response, 'POST')) return;
  setClusterHeader(parts, response);
  const { member, logger } = parts;
  const text = path.slice(PROMOTE_PATH.length);
  const id = /^\d{1,20}$/.test(text) ? BigInt(text) : undefined;
  if (id === undefined) {
    fail(response, 404, `member ${text} not found in cluster`);
    return;
  }
  if (!member.isLeader()) {
    fail(response, 503, errors.notLeader.message);
    return;
  }
  member.propose(
    { kind: 'memberPromote', request: { id }, raw: undefined, requester: undefined },
    {
      cancelled: false,
      done: () => respond(response, 200, JSON_TYPE, membersBody(member.membership.members())),
      failed: (error) => {
        logger.warn('could not promote the learner', { 'member-id': hex64(id), error: error.message });
        fail(response, promotionStatus(error), error.message);
      },
    },
  );
}

function promotionStatus(error: EtcdError): number {
  switch (error) {
    case errors.memberNotFound:
      return 404;
    case errors.memberNotLearner:
    case errors.learnerNotReady:
      return 412;
    case errors.timeout:
    case errors.timeoutDueToConnectionLost:
    case errors.timeoutDueToLeaderFail:
      return 408;
    default:
      return 503;
  }
}

export function serveHash(parts: PeerPortParts, request: HttpRequest, response: HttpResponse): void {
  if (!requireMethod(request, response, 'GET')) return;
  setClusterHeader(parts, response);
  readBody(request, MAX_LEASE_REQUEST_BYTES, (body) => {
    if (body === undefined) {
      fail(response, 400, 'error reading body');
      return;
    }
    // A learner in a Go cluster returns no hash, because on a mismatch a Go leader stops all writes and a
    // Go member refuses to start. Every release skips a peer that returns no hash.
    if (parts.member.isPassive()) {
      fail(response, 503, 'a Quorate learner gives no hash; it compares the hashes itself');
      return;
    }
    const { kv, clusterId } = parts.member;
    const requestClusterId = headerText(request.headers, 'x-etcd-cluster-id');
    void answerHash(kv, clusterId, requestClusterId, body).then(({ status, body: text }) => {
      if (status === 200) {
        for (const [name, value] of Object.entries(extensionHeaders(parts.transport.identity)))
          response.setHeader(name, value);
        respond(response, 200, JSON_TYPE, text);
        return;
      }
      parts.logger.warn('failed to get hashKV', { error: text });
      fail(response, status, text);
    });
  });
}
