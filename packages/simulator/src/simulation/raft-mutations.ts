// One-line violations of the safety arguments in the Raft thesis, each with its section.
import { INHERITED_CHANGES, LATE_SNAPSHOTS, LONG_PARTITIONS } from './mutation-settings.ts';
import type { Mutation } from './mutations.ts';

export const RAFT_MUTATIONS: readonly Mutation[] = [
  {
    name: 'thesis 3.4: a late pre-vote counts as a vote',
    file: 'raft/dist/raft.js',
    find: 'if (this.role === Role.preCandidate)\n',
    replace: '\n',
    profile: 'elections',
  },
  {
    name: 'thesis 3.5: a delayed append truncates entries that do not conflict',
    file: 'raft/dist/log.js',
    find: 'const at = this.#firstConflict(entries);',
    replace: 'const at = 0;',
    profile: 'replication',
  },
  {
    name: 'thesis 3.5: a follower commits beyond the entries that an append has checked',
    file: 'raft/dist/log.js',
    find: 'Math.min(commit, lastNew)',
    replace: 'Math.min(commit, this.lastIndex())',
    profile: 'replication',
  },
  {
    name: 'thesis 3.5: a leader keeps match indexes from an earlier term',
    file: 'raft/dist/raft.js',
    find: 'progress.id === this.id ? last : 0',
    replace: 'progress.id === this.id ? last : Math.min(progress.match, last)',
    profile: 'replication',
  },
  {
    name: 'thesis 3.6.2: an entry of an earlier term is committed by counting replicas',
    file: 'raft/dist/log.js',
    find: 'term === 0 || !this.matches(index, term)',
    replace: 'term === 0',
    profile: 'replication',
  },
  {
    name: 'thesis 3.8: a vote is not synced unless the term changes too',
    file: 'raft/dist/ready.js',
    find: 'state.vote !== previous.vote',
    replace: 'false',
    profile: 'elections',
  },
  {
    name: 'thesis 4.1: a new leader overlooks a pending membership change',
    file: 'raft/dist/raft.js',
    find: 'this.pendingConfIndex = this.log.lastIndex();',
    replace: '',
    profile: 'membership',
    provoke: { seeds: 100, settings: INHERITED_CHANGES },
  },
  {
    name: 'thesis 4.2.3: a follower with an active leader supports a campaign',
    file: 'raft/dist/election.js',
    find: 'raft.config.checkQuorum && raft.leader !== NO_NODE',
    replace: 'false',
    profile: 'mixed',
    provoke: {
      seeds: 100,
      settings: { ...LONG_PARTITIONS, preVote: true, faultLengthMs: 2500, faults: { oneWay: 1 } },
    },
  },
  {
    name: 'thesis 6.2: a leader without a quorum keeps leading',
    file: 'raft/dist/election.js',
    find: '!raft.tracker.quorumActive()',
    replace: 'false',
    profile: 'mixed',
    provoke: { seeds: 100, settings: { ...LONG_PARTITIONS, faults: { isolateLeader: 1 } } },
  },
  {
    name: 'thesis 5.1: a snapshot of a prefix discards the entries after it',
    file: 'raft/dist/snapshots.js',
    find: 'if (raft.log.matches(index, term))',
    replace: 'if (false)',
    profile: 'snapshots',
    provoke: { seeds: 100, settings: LATE_SNAPSHOTS },
  },
  {
    name: 'thesis 6.4: a round of heartbeats also confirms reads that arrived after it',
    file: 'raft/dist/read-only.js',
    find: 'if (key === last)',
    replace: 'if (false)',
    profile: 'reads',
  },
  {
    name: 'thesis 6.4: a leader and the requesting follower confirm a read without being a quorum',
    file: 'raft/dist/read-index.js',
    find: 'raft.tracker.isQuorum(new Set([raft.id, request.from]))',
    replace: 'request.from !== NO_NODE && request.from !== raft.id',
    profile: 'reads',
  },
];
