// /v2/members: the list, the leader, and changes of the membership.
import { type EtcdError, errors, FatalError, hex64, isError, parseHex64 } from '@quorate/base';
import { jsonString } from '@quorate/v2store';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { ApplyResult, ResultSink } from '../../contracts/member-api.ts';
import { parseMemberUrls } from '../../state/membership/urls.ts';
import type { V2Call, V2Response } from '../dispatch/v2-call.ts';
import type { V2MemberChange, V2Needs } from './needs.ts';
import { sendJson, sendMessage, sendNoContent, sendTextError } from './respond.ts';

function memberJson(member: ClusterMember): string {
  const { id, name, peerURLs, clientURLs } = member;
  return (
    `{"id":"${hex64(id)}","name":${jsonString(name)},"peerURLs":[${peerURLs.map(jsonString).join(',')}]` +
    `,"clientURLs":[${clientURLs.map(jsonString).join(',')}]}`
  );
}

export class MembersApi {
  readonly #needs: V2Needs;
  readonly #clusterId: string;

  constructor(needs: V2Needs) {
    this.#needs = needs;
    this.#clusterId = hex64(needs.clusterId);
  }

  /** `body` is undefined if it was too large. */
  serve(call: V2Call, body: Buffer | undefined): void {
    const { request, response } = call;
    const rest = call.rest.slice(1);
    switch (request.method) {
      case 'GET':
        this.#read(response, rest);
        break;
      case 'POST':
        this.#withPeerUrls(call, body, (peerURLs) => {
          const change: V2MemberChange = { kind: 'memberAdd', change: { peerURLs, isLearner: false } };
          this.#propose(response, change, '');
        });
        break;
      case 'DELETE': {
        const id = this.#memberId(response, rest);
        if (id === undefined) return;
        if (this.#needs.isRemoved(id)) {
          this.#send(response, 410, `Member permanently removed: ${hex64(id)}`);
          return;
        }
        this.#propose(response, { kind: 'memberRemove', change: { id } }, hex64(id));
        break;
      }
      default: {
        const id = this.#memberId(response, rest);
        if (id === undefined) return;
        this.#withPeerUrls(call, body, (peerURLs) => {
          this.#propose(response, { kind: 'memberUpdate', change: { id, peerURLs } }, hex64(id));
        });
      }
    }
  }

  #read(response: V2Response, rest: string): void {
    if (rest === '') {
      const list = this.#needs.members().map(memberJson).join(',');
      sendJson(response, 200, `{"members":[${list}]}\n`, this.#clusterId);
    } else if (rest === 'leader') {
      const leader = this.#needs.member(this.#needs.leaderId());
      if (leader === undefined) this.#send(response, 503, 'During election');
      else sendJson(response, 200, `${memberJson(leader)}\n`, this.#clusterId);
    } else {
      this.#send(response, 404, 'Not found');
    }
  }

  #memberId(response: V2Response, rest: string): bigint | undefined {
    if (rest === '') {
      sendTextError(response, 405, 'Method Not Allowed', { 'X-Etcd-Cluster-Id': this.#clusterId });
      return undefined;
    }
    const id = parseHex64(rest.replace(/^0+(?=.)/, ''));
    if (id === undefined) this.#send(response, 404, `No such member: ${rest}`);
    return id;
  }

  #withPeerUrls(call: V2Call, body: Buffer | undefined, next: (urls: readonly string[]) => void): void {
    const { response } = call;
    const given = call.header('content-type') ?? '';
    const semicolon = given.indexOf(';');
    const type = semicolon === -1 ? given : given.slice(0, semicolon).toLowerCase().trim();
    if (type !== 'application/json') {
      this.#send(response, 415, `Bad Content-Type ${type}, accept application/json`);
      return;
    }
    let urls: readonly string[];
    try {
      if (body === undefined) throw new FatalError('http: request body too large');
      urls = parseMemberUrls(readPeerUrls(body));
    } catch (error) {
      this.#send(response, 400, isError(error) ? error.message : String(error));
      return;
    }
    call.target = { peer_urls: urls.join() };
    next(urls);
  }

  #propose(response: V2Response, change: V2MemberChange, id: string): void {
    const sink: ResultSink = {
      cancelled: false,
      done: (result) => this.#answer(response, result),
      failed: (error) => this.#fail(response, error, id),
    };
    this.#needs.proposeMembership(change, sink);
  }

  #answer(response: V2Response, result: ApplyResult): void {
    if (result.kind === 'memberAdd' && result.member !== undefined) {
      sendJson(response, 201, `${memberJson(result.member)}\n`, this.#clusterId);
    } else {
      sendNoContent(response, this.#clusterId);
    }
  }

  #fail(response: V2Response, error: EtcdError, id: string): void {
    if (error === errors.memberExists) this.#send(response, 409, 'membership: ID exists');
    else if (error === errors.peerUrlExists) this.#send(response, 409, 'membership: peerURL exists');
    else if (error === errors.memberNotFound) this.#send(response, 404, `No such member: ${id}`);
    else this.#send(response, 500, 'Internal Server Error');
  }

  #send(response: V2Response, status: number, message: string): void {
    sendMessage(response, status, message, this.#clusterId);
  }
}

/** `{"peerURLs":[…]}`. @throws SyntaxError */
function readPeerUrls(body: Buffer): readonly string[] {
  const value: unknown = JSON.parse(body.toString());
  const urls =
    typeof value === 'object' && value !== null ? (value as { peerURLs?: unknown }).peerURLs : undefined;
  if (urls === undefined || urls === null) return [];
  if (!Array.isArray(urls) || !urls.every((url) => typeof url === 'string')) {
    throw new SyntaxError('json: peerURLs is not a list of strings');
  }
  return urls as string[];
}
