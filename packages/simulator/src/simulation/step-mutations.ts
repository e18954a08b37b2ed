// Bugs in the log driver, the read path and the dispatcher. Few of them ever reach a client, so the step checks must catch them.
import { LAGGING_READERS, LONG_LINKS } from './mutation-settings.ts';
import type { Mutation } from './mutations.ts';

const LOG_DRIVER = 'server/dist/member/log/log-driver.js';
const READ_BARRIERS = 'server/dist/member/requests/read-barriers.js';

export const STEP_MUTATIONS: readonly Mutation[] = [
  {
    name: 'log driver: a membership change is applied before its commit is synced',
    file: 'raft/dist/delivery.js',
    find: 'entry.index > syncedCommit',
    replace: 'false',
    profile: 'membership',
  },
  {
    name: 'log driver: a change of term or vote alone is not synced',
    file: LOG_DRIVER,
    find: 'if (!needsSync)',
    replace: 'if (!needsSync || (entries.length === 0 && hardState.commit === this.#savedCommit))',
    profile: 'elections',
  },
  {
    name: 'log driver: the hard state is left out of a batch with entries',
    file: LOG_DRIVER,
    find: 'this.#wal.save(hardState, entries)',
    replace: 'this.#wal.save(entries.length > 0 ? undefined : hardState, entries)',
    profile: 'replication',
  },
  {
    name: 'log driver: committed entries are applied while their sync runs',
    file: 'raft/dist/delivery.js',
    find: 'Math.min(log.committed, log.durable)',
    replace: 'Math.min(log.committed, log.handed)',
    profile: 'disks',
  },
  {
    name: 'log driver: an idle member does not write its commit index',
    file: LOG_DRIVER,
    find: 'commit <= this.#savedCommit',
    replace: 'true',
    profile: 'store',
  },
  {
    name: 'read path: a read joins a read index that was requested before it arrived',
    file: READ_BARRIERS,
    find: 'this.#queued.push(sink);',
    replace: '(this.#requested.at(-1)?.sinks ?? this.#queued).push(sink);',
    profile: 'reads',
  },
  {
    name: 'read path: a late response confirms the next batch',
    file: READ_BARRIERS,
    find: 'equalBytes(state.context, context)',
    replace: 'true',
    profile: 'reads',
  },
  {
    name: 'read path: a read runs one entry before its index',
    file: READ_BARRIERS,
    find: '.index <= appliedIndex)',
    replace: '.index <= appliedIndex + 1)',
    profile: 'reads',
    provoke: { seeds: 100, settings: LAGGING_READERS },
  },
  {
    name: 'read path: a read is served by an earlier round that overlaps its own',
    file: READ_BARRIERS,
    find: 'this.#confirmOldest(at + 1, state.index);',
    replace:
      'for (const later of this.#requested.slice(at + 1)) this.#requested[at].sinks.push(...later.sinks.splice(0)); this.#confirmOldest(at + 1, state.index);',
    profile: 'leases',
    provoke: { seeds: 100, settings: LONG_LINKS },
  },
  {
    name: 'lease path: a renewal is served by an earlier round',
    file: 'server/dist/member/requests/lease-service.js',
    find: 'this.#arrive(forwarder, cameMs)',
    replace: '{ ...this.#arrive(forwarder, cameMs), earlierRounds: this.#options.reads.roundsStarted - 1 }',
    profile: 'leases',
    provoke: { seeds: 100, settings: LONG_LINKS },
  },
  {
    name: 'lease path: a leader and the forwarder confirm a request without being a quorum',
    file: 'raft/dist/leader.js',
    find: 'members.isQuorum((id) => id === this.leader || id === follower)',
    replace: 'true',
    profile: 'leases',
    provoke: { seeds: 100, settings: LONG_LINKS },
  },
  {
    name: 'dispatcher: a linearizable read skips the read index',
    file: 'server/dist/api/dispatch/pending-call.js',
    find: 'member.readBarrier(this);',
    replace: 'this.ready();',
    profile: 'reads',
  },
  {
    name: 'dispatcher: a denied request is served',
    file: 'server/dist/api/dispatch/pending-call.js',
    find: 'if (denial !== undefined) {',
    replace: 'if (this.#refusal !== undefined) {',
    profile: 'auth',
  },
];
