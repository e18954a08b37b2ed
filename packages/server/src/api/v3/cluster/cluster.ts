// The Cluster service. Its headers carry no revision, as in etcd, because membership is not part of the key space.
import type { EtcdError } from '@quorate/base';
import { Member, MemberAddResponse, MemberListResponse } from '@quorate/proto';
import type { UnaryCall } from '@quorate/wire';
import type { ClusterMember } from '../../../contracts/cluster-member.ts';
import type { ApplyResult, MembershipResult } from '../../../contracts/member-api.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import type { Method } from '../../dispatch/method.ts';
import { methods } from '../../dispatch/methods.ts';
import type { Handler } from '../../dispatch/pending-call.ts';
import { parsePeerUrls } from '../../dispatch/validation/peer-urls.ts';
import type { V2Root } from '../auth/v2-root.ts';
import { replyWith, type V3Context } from '../context.ts';
import type { V3Observer } from '../options.ts';
import { CallSink } from '../result-sinks.ts';

const noRevision = 0;

/** Registers the Cluster service. */
export function registerCluster(
  dispatcher: Dispatcher,
  context: V3Context<'membership' | 'propose'>,
  v2Root: V2Root,
): void {
  const { member } = context;
  const guarded = <Request>(method: Method<Request>, handle: Handler<UnaryCall, Request>): void =>
    dispatcher.unary(method, v2Root.guard(handle));

  dispatcher.unary(methods.Cluster.MemberList, (call) => {
    replyWith(context, call, noRevision, membersBody(member.membership.members()));
  });

  const respondToAdd = (call: UnaryCall, result: MembershipResult): void => {
    const body = MemberAddResponse.create({ members: result.members.map(toProto) });
    if (result.member !== undefined) body.member = toProto(result.member);
    replyWith(context, call, noRevision, MemberAddResponse.encode(body));
  };
  guarded(methods.Cluster.MemberAdd, (call, request, caller) => {
    const change = { peerURLs: parsePeerUrls(request.peerURLs) ?? [], isLearner: request.isLearner };
    member.propose(
      { kind: 'memberAdd', request: change, raw: undefined, requester: caller.identity },
      new CallSink(context, call, respondToAdd),
    );
  });

  const respondWithMembers = (call: UnaryCall, result: MembershipResult): void => {
    replyWith(context, call, noRevision, membersBody(result.members));
  };
  guarded(methods.Cluster.MemberRemove, (call, request, caller) => {
    member.propose(
      { kind: 'memberRemove', request: { id: request.ID }, raw: undefined, requester: caller.identity },
      new CallSink(context, call, respondWithMembers),
    );
  });
  guarded(methods.Cluster.MemberUpdate, (call, request, caller) => {
    const change = { id: request.ID, peerURLs: request.peerURLs };
    member.propose(
      { kind: 'memberUpdate', request: change, raw: undefined, requester: caller.identity },
      new CallSink(context, call, respondWithMembers),
    );
  });
  guarded(methods.Cluster.MemberPromote, (call, request, caller) => {
    const token = call.header('token') ?? call.header('authorization');
    const change = { id: request.ID, token: caller.identity === undefined ? undefined : token };
    member.propose(
      { kind: 'memberPromote', request: change, raw: undefined, requester: caller.identity },
      new PromotionSink(context, call, respondWithMembers),
    );
  });
}

/** Reports the outcome of a promotion to the observer. */
class PromotionSink extends CallSink<MembershipResult> {
  readonly #observer: V3Observer | undefined;

  constructor(
    context: V3Context,
    call: UnaryCall,
    respond: (call: UnaryCall, result: MembershipResult) => void,
  ) {
    super(context, call, respond);
    this.#observer = context.options.observer;
  }

  override done(result: ApplyResult): void {
    this.#observer?.learnerPromoted(undefined);
    super.done(result);
  }

  override failed(error: EtcdError): void {
    this.#observer?.learnerPromoted(error.message);
    super.failed(error);
  }
}

/** The list, remove, update and promote responses all have `members = 2`. */
function membersBody(members: readonly ClusterMember[]): Uint8Array {
  return MemberListResponse.encode(MemberListResponse.create({ members: members.map(toProto) }));
}

function toProto(member: ClusterMember): Member {
  return Member.create({
    ID: member.id,
    name: member.name,
    peerURLs: [...member.peerURLs],
    clientURLs: [...member.clientURLs],
    isLearner: member.isLearner,
  });
}
