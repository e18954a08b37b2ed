// The paths of the peer protocol.

export const RAFT_PATH = '/raft';
export const PROBING_PATH = '/raft/probing';
export const SNAPSHOT_PATH = '/raft/snapshot';
export const TICKET_PATH = '/raft/snapshot/ticket';
export const STREAM_PATHS = { msgapp: '/raft/stream/msgapp', message: '/raft/stream/message' } as const;
export type StreamKind = keyof typeof STREAM_PATHS;
export const MEMBERS_PATH = '/members';
export const PROMOTE_PATH = '/members/promote/';
export const HASH_PATH = '/members/hashkv';
export const HEAL_PATH = '/self-heal';
export const REPORT_PATH = '/members/history';
export const LEASES_PATH = '/leases';
export const LEASES_INTERNAL_PATH = '/leases/internal';
export const LEASES_BATCH_PATH = '/leases/batch';
export const VERSION_PATH = '/version';
export const DOWNGRADE_PATH = '/downgrade/enabled';
