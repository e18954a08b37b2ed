// The `confState` record in the `meta` bucket, which Go etcd 3.5 and later require in a database.
import { confStateKey, type ExtraMeta } from '@quorate/storage';

/** The Raft configuration: voters and learners. */
export interface Voters {
  readonly voters: readonly bigint[];
  readonly learners: readonly bigint[];
  readonly votersOutgoing?: readonly bigint[];
  readonly learnersNext?: readonly bigint[];
  readonly autoLeave?: boolean;
}

/** Encodes it as JSON like Go does: empty lists are omitted, and IDs are bare numbers. */
export function encodeConfState(state: Voters): string {
  const fields: string[] = [];
  const list = (name: string, ids: readonly bigint[] | undefined): void => {
    if (ids !== undefined && ids.length > 0) fields.push(`"${name}":[${ids.join(',')}]`);
  };
  list('voters', state.voters);
  list('learners', state.learners);
  list('voters_outgoing', state.votersOutgoing);
  list('learners_next', state.learnersNext);
  fields.push(`"auto_leave":${state.autoLeave ?? false}`);
  return `{${fields.join(',')}}`;
}

/** The `meta` record to add to the bbolt file of a store. */
export function confStateMeta(state: Voters): ExtraMeta {
  return [[confStateKey, Buffer.from(encodeConfState(state))]];
}

/** The configuration that a member list describes. */
export function votersOf(members: readonly { id: bigint; isLearner: boolean }[]): Voters {
  const ids = (isLearner: boolean): bigint[] =>
    members.filter((member) => member.isLearner === isLearner).map(({ id }) => id);
  return { voters: ids(false), learners: ids(true) };
}
