/** Rows that the simple and the table format share. */
import type { MemberListResponse } from '@quorate/proto';
import { humanBytes } from '../../go/bytes-size.ts';
import { hexId } from '../../go/numbers.ts';
import type { EndpointHash, EndpointHealth, EndpointStatus } from './printer.ts';

export const MEMBER_HEADER = ['ID', 'Status', 'Name', 'Peer Addrs', 'Client Addrs', 'Is Learner'] as const;

export function memberRows(response: MemberListResponse): string[][] {
  return response.members.map((member) => [
    hexId(member.ID),
    member.name === '' ? 'unstarted' : 'started',
    member.name,
    member.peerURLs.join(','),
    member.clientURLs.join(','),
    String(member.isLearner),
  ]);
}

export const HEALTH_HEADER = ['endpoint', 'health', 'took', 'error'] as const;

export function healthRows(list: readonly EndpointHealth[]): string[][] {
  return list.map(({ endpoint, health, took, error }) => [endpoint, String(health), took, error]);
}

/** The columns that etcdctl 3.7 has added come last, because scripts read the others by position. */
export const STATUS_HEADER = [
  'endpoint',
  'ID',
  'version',
  'db size',
  'is leader',
  'is learner',
  'raft term',
  'raft index',
  'raft applied index',
  'errors',
  'storage version',
  'in use',
  'percentage not in use',
  'quota',
  'downgrade target version',
  'downgrade enabled',
] as const;

export function statusRows(list: readonly EndpointStatus[]): string[][] {
  return list.map(({ endpoint, response }) => {
    const memberId = response.header?.memberId ?? 0n;
    return [
      endpoint,
      hexId(memberId),
      response.version,
      humanBytes(response.dbSize),
      String(response.leader === memberId),
      String(response.isLearner),
      String(response.raftTerm),
      String(response.raftIndex),
      String(response.raftAppliedIndex),
      response.errors.join(', '),
      response.storageVersion,
      humanBytes(response.dbSizeInUse),
      // etcd 3.3 does not report the size in use.
      `${response.dbSizeInUse > 0 && response.dbSize > 0 ? 100 - Math.floor((100 * response.dbSizeInUse) / response.dbSize) : 0}%`,
      humanBytes(Math.max(0, response.dbSizeQuota)),
      response.downgradeInfo?.targetVersion ?? '',
      String(response.downgradeInfo?.enabled ?? false),
    ];
  });
}

export const HASH_HEADER = ['endpoint', 'hash'] as const;

export function hashRows(list: readonly EndpointHash[]): string[][] {
  return list.map(({ endpoint, response }) => [endpoint, String(response.hash)]);
}
