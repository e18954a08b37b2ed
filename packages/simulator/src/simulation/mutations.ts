// Deliberate bugs that the simulator must catch. Each replaces one piece of text in a bundle of the build. A text that
// is no longer found fails too, so that the list stays current.

import { ADMISSION_MUTATIONS } from './admission-mutations.ts';
import { API_MUTATIONS } from './api-mutations.ts';
import { HEAL_MUTATIONS } from './healing/mutations.ts';
import { EARLY_POWER_LOSS, LEASE_STORM, ROT, SNAPSHOT_STORM } from './mutation-settings.ts';
import type { Profile } from './profiles.ts';
import { RAFT_MUTATIONS } from './raft-mutations.ts';
import type { GivenSettings } from './settings.ts';
import { STEP_MUTATIONS } from './step-mutations.ts';
import { THRESHOLD_MUTATIONS } from './threshold-mutations.ts';
import { WITNESS_MUTATIONS } from './witness-mutations.ts';

export interface Mutation {
  readonly name: string;
  /** Built file, from the packages folder. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
  /**
   * The profile whose seeds are searched for one that catches the bug. With `any`, CI's fixed seeds are tried, without given
   * settings.
   */
  readonly profile: Profile | 'any';
  /** For a bug that those seeds rarely catch: settings under which most seeds do, and how many the search tries. */
  readonly provoke?: { readonly seeds: number; readonly settings: GivenSettings };
}

const FOCUSED_MUTATIONS: readonly Mutation[] = [
  ...RAFT_MUTATIONS,
  ...ADMISSION_MUTATIONS,
  ...STEP_MUTATIONS,
  ...THRESHOLD_MUTATIONS,
  ...HEAL_MUTATIONS,
  ...WITNESS_MUTATIONS,
  {
    name: 'a watch ignores prev_kv',
    file: 'server/dist/api/v3/watch/watch-stream.js',
    find: 'prevKv: request.prevKv',
    replace: 'prevKv: false',
    profile: 'store',
  },
  {
    name: 'a longer log wins a vote whatever its last term',
    file: 'raft/dist/elections.js',
    find: '(logTerm - log.end.term || index - log.last) < 0',
    replace: 'logTerm <= log.end.term && index < log.last',
    profile: 'replication',
  },
  {
    name: 'readers see a part of a sliced delete',
    file: 'storage/dist/mvcc/store.js',
    find: 'this.ranges.range(before, this.indexRevision, maxBytes)',
    replace: 'this.ranges.range(before, revision, maxBytes)',
    profile: 'store',
  },
  {
    name: 'a commit claims a sliced delete that has not ended',
    file: 'server/dist/member/log/state-machine.js',
    find: 'this.#unfinished = {',
    replace: 'this.#advance(entry); this.#unfinished = {',
    profile: 'store',
  },
  {
    name: 'a renewal does not stop the countdown of a lease',
    file: 'server/dist/state/lease/lessor.js',
    find: 'else\n            this.#countdown.cancel(lease.row);',
    replace: '',
    profile: 'checkpoints',
  },
  {
    name: 'acknowledge before fsync',
    file: 'storage/dist/wal/wal.js',
    find: 'file.writeWithin(write, 0, ended)',
    replace: 'file.writeWithin({ ...write, sync: false }, 0, ended)',
    profile: 'alone',
  },
  {
    name: 'a vote is not persisted',
    file: 'server/dist/member/log/log-driver.js',
    find: 'this.#wal.save(hardState, entries)',
    replace: 'this.#wal.save({ ...hardState, vote: 0n }, entries)',
    profile: 'elections',
  },
  {
    name: 'a read does not confirm leadership',
    file: 'server/dist/member/leadership/leadership.js',
    find: 'this.#isSoleVoter && this.#begunTerm',
    replace: 'this.#begunTerm',
    profile: 'reads',
  },
  {
    name: 'a lone voter reads before it has committed in its term',
    file: 'raft/dist/leader.js',
    find: 'log.committed >= this.#termStart',
    replace: 'log.committed >= this.#termStart || this.feeds.size === 0',
    profile: 'alone',
  },
  {
    name: 'a read does not wait for apply',
    file: 'server/dist/member/requests/read-barriers.js',
    find: 'if (batch.index <= this.#hooks.appliedIndex())',
    replace: 'if (batch.index >= 0)',
    profile: 'reads',
  },
  {
    name: 'entries are applied again after a restart',
    file: 'server/dist/member/log/state-machine.js',
    find: 'const isNew = entry.index > this.#kv.consistentIndex;',
    replace: 'const isNew = true;',
    profile: 'store',
  },
  {
    name: 'the applied index is committed apart from the data',
    file: 'storage/dist/mvcc/store.js',
    find: 'this.backend.setBeforeCommit(() => this.writeMeta());',
    replace: '',
    profile: 'store',
  },
  {
    name: 'a follower reads entries without looking at the one before',
    file: 'raft/dist/follower.js',
    find: 'log.termAt(index) === logTerm',
    replace: 'index <= log.last',
    profile: 'replication',
  },
  {
    name: 'a minority commits',
    file: 'raft/dist/members.js',
    find: 'descending.length >> 1',
    replace: '0',
    profile: 'replication',
  },
  {
    name: 'a minority elects',
    file: 'raft/dist/candidate.js',
    find: '(id) => this.#supporters.has(id));',
    replace: '(id) => this.#supporters.has(id) || id === [...this.#shared.members.voters][0]);',
    profile: 'elections',
  },
  {
    name: 'votes go to candidates with an older log',
    file: 'raft/dist/elections.js',
    find: 'isOutdated || !isFree',
    replace: '!isFree',
    profile: 'replication',
  },
  {
    name: 'two votes in a term',
    file: 'raft/dist/elections.js',
    find: 'isOutdated || !isFree',
    replace: 'isOutdated',
    profile: 'elections',
  },
  {
    name: 'a synced watcher misses an event',
    file: 'storage/dist/mvcc/hub-watcher.js',
    find: 'if (event.modRevision < this.next)',
    replace: 'if (event.modRevision < this.next || event.modRevision % 13 === 0)',
    profile: 'store',
  },
  {
    name: 'a watcher goes on one revision too late',
    file: 'storage/dist/mvcc/hub-watcher.js',
    find: 'this.next = query.startRevision > 0 ? query.startRevision :',
    replace: 'this.next = query.startRevision > 2 ? query.startRevision + 1 :',
    profile: 'store',
  },
  {
    name: 'a renewal does not extend a lease',
    file: 'server/dist/state/lease/lessor.js',
    find: `        this.#refresh(lease);
        this.counters.renewed++;`,
    replace: '        this.counters.renewed++;',
    profile: 'leases',
  },
  {
    name: 'an expired lease is revoked after a change of leadership has renewed it',
    file: 'server/dist/member/admission/checks.js',
    find: 'if (isDue)',
    replace: 'if (true)',
    profile: 'leases',
    provoke: { seeds: 300, settings: LEASE_STORM },
  },
  {
    name: 'a leader answers for leases without being certain that it leads',
    file: 'server/dist/member/requests/lease-service.js',
    find: 'if (readIndex === undefined && !this.#hasLedSince(arrival, nowMs))',
    replace: 'if (lessor.isPrimary) request.respond(lessor); else if (true)',
    profile: 'leases',
  },
  {
    name: 'a lease whose grant is still to be applied is said not to exist',
    file: 'server/dist/member/requests/lease-service.js',
    find: 'this.#lagsBehind(arrival)',
    replace: 'false',
    profile: 'leases',
  },
  {
    name: 'a renewal does not wait until a shorter remaining time on record is gone',
    file: 'server/dist/state/lease/lessor.js',
    find: 'if (lease.mayBeShortened) {',
    replace: 'if (false) {',
    profile: 'checkpoints',
  },
  {
    name: 'expired leases are not revoked',
    file: 'server/dist/member/upkeep/housekeeping.js',
    find: 'for (const id of ids) {',
    replace: 'for (const id of []) {',
    profile: 'leases',
  },
  {
    name: 'a torn record of the log is taken for a whole one',
    file: 'storage/dist/wal/record-reader.js',
    find: 'if (crc !== recordCrc) {',
    replace: 'if (false) {',
    profile: 'alone',
  },
  {
    name: 'what a failed sync was about is believed to be on the disk after a restart',
    file: 'storage/dist/wal/read.js',
    find: 'file.write(chunk, 0, length, at);',
    replace: '{}',
    profile: 'alone',
  },
  {
    name: 'a new segment of the log is not made durable by name',
    file: 'storage/dist/wal/create.js',
    find: 'disk.syncDirectory(directory);',
    replace: '',
    profile: 'alone',
    provoke: { seeds: 100, settings: EARLY_POWER_LOSS },
  },
  {
    name: 'a snapshot is staged over one that raft has been told of',
    file: 'server/dist/member/peers/peer-inbox.js',
    find: 'lifecycle.isRunning && !this.#node.isInstallingSnapshot &&',
    replace: '',
    profile: 'snapshots',
    provoke: { seeds: 100, settings: SNAPSHOT_STORM },
  },
  {
    name: "an answer goes to whoever's request stood at the index before",
    file: 'server/dist/member/requests/proposals.js',
    find: 'if (term === this.#term)',
    replace: 'this.#term = term; if (true)',
    profile: 'replication',
  },
  {
    name: 'requests are told that they failed when the leader changes',
    file: 'server/dist/member/requests/proposals.js',
    find: 'expire(nowMs) {',
    replace:
      'expire(nowMs) { while (this.#appended.first?.startedMs + 100 <= nowMs) this.#lost(this.#appended.shift());',
    profile: 'replication',
  },
  {
    name: 'v2 keys expire by the local clock',
    file: 'server/dist/state/apply/v2-apply.js',
    find: 'store.deleteExpired(momentFromUnixNano(request.time), nowMs);',
    replace: 'store.deleteExpired(momentFromUnixNano(BigInt(Math.floor(nowMs)) * 1000000n), nowMs);',
    profile: 'v2',
  },
  {
    name: 'a swap that fails writes nevertheless',
    file: 'server/dist/state/apply/txn-branches.js',
    find: 'const succeeded = comparesHold(store, txn.compare);',
    replace: 'const succeeded = true;',
    profile: 'store',
  },
  {
    name: 'a follower promises before it has synced',
    file: 'raft/dist/follower.js',
    find: 'Math.min(high, log.durable)',
    replace: 'high',
    profile: 'disks',
  },
  {
    name: 'members do not tell a removed one that it is',
    file: 'server/dist/member/peers/peer-inbox.js',
    find: 'return this.#parts.cluster.isRemoved(id);',
    replace: 'return false;',
    profile: 'membership',
  },
  {
    name: 'who is not known is taken for removed',
    file: 'server/dist/member/peers/peer-inbox.js',
    find: 'return this.#parts.cluster.isRemoved(id);',
    replace: 'return this.#parts.cluster.member(id) === undefined;',
    profile: 'membership',
  },
  {
    name: 'snapshots name the members of the start',
    file: 'server/dist/member/log/snapshot-keeper.js',
    find: `noteConfState(state) {
        this.#confState = state;`,
    replace: 'noteConfState(state) {',
    profile: 'membership',
  },
  {
    name: "the shortest lease is each member's own",
    file: 'server/dist/member/requests/proposals.js',
    find: 'Math.max(op.request.TTL, lessor.minTtlSeconds)',
    replace: 'op.request.TTL',
    profile: 'restarts',
  },
  {
    name: 'a filter leaves its bound out',
    file: 'storage/dist/mvcc/range.js',
    find: 'candidate.main >= query.minModRevision',
    replace: 'candidate.main > query.minModRevision',
    profile: 'store',
  },
  {
    name: 'puts are applied under the alarm NOSPACE',
    file: 'server/dist/state/apply/applier.js',
    find: 'if (this.#alarms.noSpace)',
    replace: 'if (false)',
    profile: 'quota',
  },
  {
    name: 'the quota is not looked at',
    file: 'server/dist/state/apply/quota.js',
    find: 'if (cost === 0 ||',
    replace: 'if (cost >= 0 ||',
    profile: 'quota',
  },
  {
    name: 'the alarm NOSPACE stays',
    file: 'server/dist/member/upkeep/quota-alarm.js',
    find: 'if (!quota.hasRecovered() ||',
    replace: 'if (true ||',
    profile: 'quota',
  },
  {
    name: 'the alarm NOSPACE of a removed member stays',
    file: 'server/dist/member/upkeep/quota-alarm.js',
    find: 'if (memberID !== 0n && cluster.member(memberID) === undefined)',
    replace: 'if (false)',
    profile: 'quota',
  },
  {
    name: 'an alarm NOSPACE of before a crash is not known for its own',
    file: 'server/dist/member/upkeep/quota-alarm.js',
    find: 'this.#isOwn ||= alarms',
    replace: 'false && alarms',
    profile: 'quota',
  },
  {
    name: 'rot in the log is not noticed',
    file: 'storage/dist/wal/record-reader.js',
    find: 'if (crc !== recordCrc) {',
    replace: 'if (false) {',
    profile: 'rot',
  },
  {
    name: 'rot in a snapshot file is not noticed',
    file: 'storage/dist/snap/snap-file.js',
    find: 'if (crc !== file.crc) {',
    replace: 'if (false) {',
    profile: 'rot',
    provoke: {
      seeds: 60,
      settings: { ...ROT, snapshotCount: 50, operations: { put: 1, v2Put: 5, v2Post: 2 } },
    },
  },
  {
    name: 'damage is not said where',
    file: 'storage/dist/wal/errors.js',
    find: 'place.file === undefined',
    replace: 'true',
    profile: 'rot',
  },
  {
    name: 'a v2 watcher misses an event',
    file: 'v2store/dist/watcher-hub.js',
    find: 'if (event.node.modifiedIndex >= watcher.sinceIndex)',
    replace: 'if (event.node.modifiedIndex >= watcher.sinceIndex && event.node.modifiedIndex % 13 !== 0)',
    profile: 'v2',
  },
  {
    name: 'the v2 history forgets an event too early',
    file: 'v2store/dist/event-history.js',
    find: 'if (index < this.#startIndex)',
    replace: 'if (index < this.#startIndex + 500 && this.#size === 1000)',
    profile: 'v2',
  },
  {
    name: 'v2 keys expire before their time',
    file: 'server/dist/state/apply/v2-apply.js',
    find: 'momentFromUnixNano(request.time)',
    replace: 'momentFromUnixNano(request.time + 2000000000n)',
    profile: 'v2',
  },
  {
    name: 'hashes of different revisions are compared',
    file: 'server/dist/maintenance/corruption/monitor.js',
    find: 'askAll(asking, hashRevision)',
    replace: 'askAll(asking, 0)',
    profile: 'hashes',
  },
  {
    name: 'a hash counts what a compaction is about to remove',
    file: 'storage/dist/mvcc/revision-hash.js',
    find: 'compaction.pendingInto(skip);',
    replace: '',
    profile: 'hashes',
  },
  {
    name: 'permissions-not-checked-at-apply',
    file: 'server/dist/state/apply/auth-apply.js',
    find: 'throw denial;',
    replace: 'return;',
    profile: 'auth',
  },
  {
    name: 'revoked-permission-stays-cached',
    file: 'server/dist/state/auth/auth-store.js',
    find: 'this.#grants.clear();',
    replace: '',
    profile: 'auth',
  },
  {
    name: 'old-auth-revision-accepted',
    file: 'server/dist/state/auth/rules.js',
    find: 'who.authRevision < this.#store.revision',
    replace: 'false',
    profile: 'auth',
  },
];

/**
 * Turns drawn requests off for a mutation. Its recorded seed then survives a change to the request generator, and a checker other
 * than the model has to catch it.
 */
function withoutDrawnRequests(mutation: Mutation): Mutation {
  const { profile } = mutation;
  if (profile === 'any') return mutation;
  const { provoke = { seeds: 100, settings: { profile } } } = mutation;
  return { ...mutation, provoke: { ...provoke, settings: { ...provoke.settings, drawnShare: 0 } } };
}

export const MUTATIONS: readonly Mutation[] = [
  ...API_MUTATIONS,
  ...FOCUSED_MUTATIONS.map(withoutDrawnRequests),
];
