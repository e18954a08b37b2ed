// Both sides of the peer routes of --self-heal: `GET /self-heal` reports a
// process's state (`Standing`), and `POST` changes the membership.

import { hex64, parseHex64 } from '@quorate/base';
import { parseHistory, StoreDamageError } from '@quorate/storage';
import { type HttpRequest, type HttpResponse, readBody } from '@quorate/wire';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type {
  MemberStanding,
  RosterChange,
  SilentStanding,
  Standing,
  WaitingStanding,
} from '../../contracts/healing.ts';
import { parseSurvivorPosition } from '../../contracts/healing.ts';
import { toPeerJson } from '../../contracts/peer-json.ts';
import { parsePosition, parseRecoveryPoints } from '../../contracts/peer-report.ts';
import type { PeerAnswer, PeerHttpClient } from '../http/client.ts';
import { headerText } from '../http/headers.ts';
import { HEAL_PATH } from '../http/paths.ts';
import { CLUSTER_ID_MISMATCH } from '../http/refusal.ts';
import { fail, JSON_TYPE, requireMethod, respond } from '../http/respond.ts';
import { CLUSTER_QUESTION_TIMEOUT_MS, MAX_LEASE_REQUEST_BYTES, STANDING_TIMEOUT_MS } from '../limits.ts';
import type { PeerPortParts } from '../port-parts.ts';
import { createHashAsker } from './hash.ts';
import { changeRoster, standingOf } from './healing-service.ts';
import { fetchClusterVersion, fetchMembers } from './roster.ts';

type Fields = Readonly<Record<string, unknown>>;

export function respondWithStanding(
  response: HttpResponse,
  standing: WaitingStanding | MemberStanding,
): void {
  respond(response, 200, JSON_TYPE, toPeerJson(standing));
}

export function serveHealing(parts: PeerPortParts, request: HttpRequest, response: HttpResponse): void {
  const { member, clock, healing, logger } = parts;
  if (healing === undefined) {
    fail(response, 404, '404 page not found');
    return;
  }
  if (request.method === 'GET') {
    standingOf(healing, clock).then(
      (standing) => respondWithStanding(response, standing),
      (error: unknown) => {
        // The backend has reported the damage, and the member raises its alarm.
        if (!(error instanceof StoreDamageError)) throw error;
        fail(response, 503, 'the store is damaged');
      },
    );
    return;
  }
  if (!requireMethod(request, response, 'POST')) return;
  readBody(request, MAX_LEASE_REQUEST_BYTES, (body) => {
    // Require mutual TLS even if auth is disabled, because client certificates or a firewall may be protecting the client port.
    if (!healing.acceptsChanges)
      return fail(
        response,
        403,
        'membership changes need mutual TLS on the peer port, with certificates that only members have',
      );
    if (headerText(request.headers, 'x-etcd-cluster-id') !== hex64(member.clusterId))
      return fail(response, 412, CLUSTER_ID_MISMATCH);
    let change: RosterChange;
    try {
      change = parseChange(fieldsOf(JSON.parse(String(body))));
    } catch (error) {
      return fail(response, 400, `invalid membership change: ${(error as Error).message}`);
    }
    changeRoster(member, change).then(
      (members) => {
        logger.info('changed the membership for a peer that runs --self-heal', {
          change: toPeerJson(change),
        });
        respond(response, 200, JSON_TYPE, toPeerJson(members));
      },
      (error: Error) => fail(response, 503, error.message),
    );
  });
}

/** The first response from any of a member's URLs. Never rejects. */
export function askStanding(
  client: PeerHttpClient,
  urls: readonly string[],
  timeoutMs = STANDING_TIMEOUT_MS,
): Promise<Standing> {
  const asking = urls.map((url) => fetchStanding(client, url, timeoutMs));
  return Promise.any(asking).catch(({ errors }: AggregateError) => ({
    kind: 'silent',
    reason: errors.map((error: NodeJS.ErrnoException) => error.message || error.code).join(', '),
    sign: signIn(errors),
    roster: errors.find(({ roster }) => roster)?.roster,
  }));
}

/** A process has responded, but with an error instead of its `Standing`. */
class NotReady extends Error {}

function signIn(errors: readonly NodeJS.ErrnoException[]): SilentStanding['sign'] {
  if (errors.some((error) => error instanceof NotReady)) return 'responded';
  return errors.every(({ code }) => code === 'ECONNREFUSED' || code === 'ENOENT') ? 'refused' : undefined;
}

async function fetchStanding(client: PeerHttpClient, url: string, timeoutMs: number): Promise<Standing> {
  const reply = await client.fetch({ method: 'GET', url, path: HEAL_PATH, timeoutMs });
  const standing =
    reply.status === 404
      ? await inferStanding(client, url, timeoutMs)
      : await Promise.try(() => parseStanding(fieldsOf(jsonOf(reply)))).catch(async (error: Error) => {
          // A process that refuses the question, or whose response is unreadable, may still be a running member.
          const roster = await fetchMembers(client, url, timeoutMs).catch(() => undefined);
          throw Object.assign(error, { roster });
        });
  // Go etcd and 0.10 have their version on another route.
  if (standing.kind !== 'member' || standing.clusterVersion !== undefined) return standing;
  return { ...standing, clusterVersion: await fetchClusterVersion(client, url, timeoutMs) };
}

/** For Go etcd, which lacks the route. */
async function inferStanding(
  client: PeerHttpClient,
  url: string,
  timeoutMs: number,
): Promise<MemberStanding> {
  const { clusterId, members } = await fetchMembers(client, url, timeoutMs);
  let isPristine = members.every(({ clientURLs }) => clientURLs.length === 0);
  if (isPristine) {
    // A restored cluster has no published client URLs either, but it has data.
    const question = { urls: [url], clusterId, revision: 0, timeoutMs, probe: false };
    const hash = await createHashAsker(client)(question);
    isPristine = hash.kind === 'hash' && hash.found.revision <= 1;
  }
  const hasQuorum = isPristine ? false : undefined;
  return {
    kind: 'member',
    clusterId,
    members,
    history: undefined,
    hasQuorum,
    isPristine,
    foundedWith: [],
    acceptsChanges: false,
  };
}

/** @returns the members after the change @throws Error (rejects) */
export async function requestChange(
  client: PeerHttpClient,
  url: string,
  clusterId: bigint,
  change: RosterChange,
): Promise<ClusterMember[]> {
  const reply = await client.fetch({
    method: 'POST',
    url,
    path: HEAL_PATH,
    headers: { 'Content-Type': JSON_TYPE, 'X-Etcd-Cluster-ID': hex64(clusterId) },
    body: Buffer.from(toPeerJson(change)),
    timeoutMs: CLUSTER_QUESTION_TIMEOUT_MS,
    atMostOnce: true,
  });
  return parseMembers(jsonOf(reply));
}

function jsonOf(reply: PeerAnswer): unknown {
  if (reply.status !== 200) throw errorIn(reply);
  return JSON.parse(reply.body.toString('utf8'));
}

function errorIn({ status, body }: PeerAnswer): NotReady {
  return new NotReady(body.toString('utf8', 0, 200).trim() || `status ${status}`);
}

function parseStanding(value: Fields): Standing {
  const { kind, token, founds, memberId, removed, processToken, recoveryPoints, maxLearners } = value;
  const { keepsWritesBeyond, waitsForHolder, clusterVersion } = value;
  const recovery = parseSurvivorPosition(value['recovery']);
  if (kind === 'waiting' && typeof token === 'string')
    return {
      kind,
      token,
      founds: founds === undefined ? undefined : idOf(founds),
      ...(recovery && { recovery }),
      ...(typeof keepsWritesBeyond === 'string' && { keepsWritesBeyond }),
      ...(value['isRestored'] === true && { isRestored: true }),
    };
  if (kind !== 'member') throw new SyntaxError('unknown standing');
  return {
    kind,
    clusterId: idOf(value['clusterId']),
    members: parseMembers(value['members']),
    history: parseHistory(value['history']),
    hasQuorum: value['hasQuorum'] === true,
    isPristine: value['isPristine'] === true,
    foundedWith: stringsOf(value['foundedWith']),
    acceptsChanges: value['acceptsChanges'] === true,
    memberId: memberId === undefined ? undefined : idOf(memberId),
    committed: parsePosition(value['committed']),
    recovery,
    removed: removed === undefined ? undefined : stringsOf(removed).map(idOf),
    ...(typeof clusterVersion === 'string' && { clusterVersion }),
    ...(typeof processToken === 'string' && { processToken }),
    ...(recoveryPoints !== undefined && { recoveryPoints: parseRecoveryPoints(recoveryPoints) }),
    ...(typeof maxLearners === 'number' && { maxLearners }),
    ...(value['isSick'] === true && { isSick: true }),
    ...(value['sickCauses'] !== undefined && { sickCauses: stringsOf(value['sickCauses']) }),
    ...(value['isDefragmenting'] === true && { isDefragmenting: true }),
    ...(value['isAlone'] === true && { isAlone: true }),
    ...(waitsForHolder !== undefined && { waitsForHolder: idOf(waitsForHolder) }),
  };
}

function parseChange({ kind, id, peerURLs }: Fields): RosterChange {
  if (kind === 'addLearner') return { kind, peerURLs: stringsOf(peerURLs) };
  if (kind === 'remove' || kind === 'promote') return { kind, id: idOf(id) };
  throw new SyntaxError('unknown kind');
}

function parseMembers(value: unknown): ClusterMember[] {
  if (!Array.isArray(value)) throw new SyntaxError('expected a list of members');
  return value.map(fieldsOf).map(({ id, name, peerURLs, clientURLs, isLearner }) => ({
    id: idOf(id),
    name: String(name),
    peerURLs: stringsOf(peerURLs),
    clientURLs: stringsOf(clientURLs),
    isLearner: isLearner === true,
  }));
}

function fieldsOf(value: unknown): Fields {
  if (typeof value !== 'object' || value === null) throw new SyntaxError('expected an object');
  return value as Fields;
}

function idOf(value: unknown): bigint {
  const id = parseHex64(value);
  if (id === undefined) throw new SyntaxError('expected a hexadecimal ID');
  return id;
}

function stringsOf(value: unknown): string[] {
  if (Array.isArray(value) && value.every((item) => typeof item === 'string')) return value;
  throw new SyntaxError('expected a list of strings');
}
