// Adapts `MemberApi` to the interface that the v2 API uses.
import type { Clock } from '@quorate/base';
import type { MemberApi, RaftOp } from '../../contracts/member-api.ts';
import type { V2MemberChange, V2Needs, V2Options } from './needs.ts';

function membershipOp(change: V2MemberChange): RaftOp {
  switch (change.kind) {
    case 'memberAdd':
      return { kind: 'memberAdd', request: change.change, raw: undefined, requester: undefined };
    case 'memberRemove':
      return { kind: 'memberRemove', request: change.change, raw: undefined, requester: undefined };
    case 'memberUpdate':
      return { kind: 'memberUpdate', request: change.change, raw: undefined, requester: undefined };
  }
}

export function needsOfMember(member: MemberApi, clock: Clock, options: V2Options): V2Needs {
  return {
    clusterId: member.clusterId,
    internalErrors: member.internalErrors,
    store: member.v2,
    v3Auth: options.auth,
    passwords: options.auth.passwords,
    clientCertAuth: options.clientCertAuth,
    hasOpenKeys: options.hasOpenKeys,
    requestObserver: options.requestObserver,
    activity: options.activity,
    readBarrier: (sink) => member.readBarrier(sink),
    counters: options.counters,
    committedIndex: () => member.committedIndex(),
    term: () => member.term(),
    clock,
    queues: options.queues,
    propose: (request, sink, caller) => {
      const op: RaftOp = { kind: 'v2', request, raw: undefined, requester: undefined };
      if (caller === undefined || options.queues === undefined) member.propose(op, sink);
      else options.queues.writes.propose(caller, op, sink);
    },
    proposeMembership: (change, sink) => member.propose(membershipOp(change), sink),
    members: () => member.membership.members(),
    member: (id) => member.membership.member(id),
    isRemoved: (id) => member.membership.isRemoved(id),
    clientURLs: () => member.membership.clientURLs(),
    leaderId: () => member.leaderId(),
    selfStats: () => member.selfStats(),
    leaderStats: () => member.leaderStats(),
  };
}
