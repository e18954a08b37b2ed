// Separates a member's log into its v2 store and its v3 requests, for a copy without the member's cluster.
//
// Membership changes raise the v2 index, on which in-order keys and `prevIndex` depend. A log without them would replay to other
// keys and values, so the whole log is replayed first, and the members are then deleted from the result.
import { hex64, systemClock } from '@quorate/base';
import { ConfChange } from '@quorate/proto';
import { ConfChangeType, type Entry, EntryType } from '@quorate/raft';
import { decodeEntry, memberOfAttributesPath, openReplayState } from '@quorate/server/internal';
import { type MemberLog, MemoryBackend } from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { Observer } from '../observer.ts';

const MEMBER_PATHS = ['/0/members', '/0/removed_members'];

/** Whether the entry holds a request for the v3 store, as opposed to the v2 store or the cluster. */
export function isV3Request({ type, data, index }: Entry): boolean {
  if (type !== EntryType.EntryNormal || data.length === 0) return false;
  const { v3 } = decodeEntry(data, index);
  return v3 !== undefined && !(v3.clusterVersionSet ?? v3.clusterMemberAttrSet ?? v3.downgradeInfoSet);
}

/** The v2 store after the log's last entry, without members, in the JSON of a .snap file. @throws FatalError (rejects) */
export async function v2StoreOf({ snapshot, contents }: MemberLog, observer: Observer): Promise<Uint8Array> {
  // Only an etcd without the v2 API leaves its snapshots empty.
  if (snapshot?.data.length === 0) return new V2Store().save();
  const entries = contents.entries.filter((entry) => !isV3Request(entry));
  const admitted = new Set(entries.map(existingMemberOf));
  const backend = new MemoryBackend({ clock: systemClock, onError: () => {} });
  const base = { clusterId: 0n, v2: snapshot?.data, maxLearners: Number.MAX_SAFE_INTEGER };
  const state = await openReplayState(base, backend, systemClock);
  try {
    for (const entry of entries) {
      // The log does not say what --max-learners was, so a second learner counts only if a later entry shows that it was admitted.
      const change = confChangeOf(entry);
      if (
        isLearnerAdd(change) &&
        !admitted.has(change.nodeID) &&
        state.members().some(({ isLearner }) => isLearner)
      )
        observer.report(
          `Assuming that --max-learners refused the learner ${hex64(change.nodeID)}. If it is a member, start or remove it, and repeat the backup.`,
        );
      else state.apply({ ...entry, wallMs: systemClock.wallMs() });
    }
    for (const path of MEMBER_PATHS) state.v2.delete(path, true, true, 0);
    return state.v2.save();
  } finally {
    state.kv.close();
    await backend.close();
  }
}

function confChangeOf({ type, data }: Entry): ConfChange | undefined {
  return type === EntryType.EntryConfChange ? ConfChange.decode(data) : undefined;
}

function isLearnerAdd(
  change: ConfChange | undefined,
): change is ConfChange & { type: typeof ConfChangeType.ConfChangeAddLearnerNode } {
  return change?.type === ConfChangeType.ConfChangeAddLearnerNode;
}

/** The member that the entry promotes, updates or removes, or whose attributes it publishes. */
function existingMemberOf(entry: Entry): bigint | undefined {
  const change = confChangeOf(entry);
  if (change !== undefined) return isLearnerAdd(change) ? undefined : change.nodeID;
  if (entry.data.length === 0) return undefined;
  const { v2, v3 } = decodeEntry(entry.data, entry.index);
  return v2 === undefined ? v3?.clusterMemberAttrSet?.memberID : memberOfAttributesPath(v2.path);
}
