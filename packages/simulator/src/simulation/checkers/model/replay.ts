// Runs the committed log through the model. The log fixes the order of all writes, so the model's state is known at every index,
// even if no client has learned the outcome. The first member to apply an entry must store what the model does.

import { assert } from '@quorate/base';
import { AlarmAction, AlarmType, type Entry } from '@quorate/proto';
import type { Member } from '@quorate/server/internal';
import { LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION } from '@quorate/server/internal';
import { V2Error } from '@quorate/v2store';
import { difference, show } from '../../../model/expected.ts';
import { type Call, execute } from '../../../model/model.ts';
import { EMPTY_STATE, type State } from '../../../model/state.ts';
import { ageOf } from '../../age.ts';
import type { SimNode } from '../../sim-node.ts';
import type { World } from '../../world.ts';
import { readEntry } from './entries.ts';

const withV2Index = (state: State, index: number): State => ({ ...state, v2: { ...state.v2, index } });

export class Replay {
  /** By log index. The model counts indexes from the one at which the run starts. */
  readonly states: State[];
  readonly #firstIndex: number;
  readonly #world: World;
  readonly #onChange: (call: Call, index: number) => void;
  /** The entries that some member has written and none has applied, by index and term. */
  readonly #written = new Map<number, Map<number, Entry>>();
  readonly #fullMembers = new Set<bigint>();
  /** Log indexes that a member passed during its start, when its v2 index could not be read. */
  readonly #unobserved = new Set<number>();

  /** @param onChange is called for each entry that changes the state */
  constructor(world: World, onChange: (call: Call, index: number) => void) {
    this.#world = world;
    this.#onChange = onChange;
    const { revision, logIndex, v2Index } = ageOf(world);
    const empty = { ...EMPTY_STATE, expiriesPerSecond: LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION };
    const aged = { ...empty, keys: { ...empty.keys, revision }, compacted: revision };
    this.states = [logIndex === 0 ? empty : withV2Index(aged, v2Index)];
    this.#firstIndex = logIndex;
    world.raft.tree.onWritten = (entry) => {
      const index = entry.index - logIndex;
      if (index > this.index)
        this.#written.set(index, (this.#written.get(index) ?? new Map()).set(entry.term, entry));
    };
  }

  /** The highest index that a member has applied. */
  get index(): number {
    return this.states.length - 1;
  }

  /** The position of a member's log index in `states`. */
  indexOf(logIndex = 0): number {
    return Math.max(0, logIndex - this.#firstIndex);
  }

  get newest(): State {
    return this.states.at(-1)!;
  }

  /** Whether the v2 event with this index is a refresh, which no watcher gets. */
  isV2Refresh(index: number): boolean {
    let change = this.newest.v2.lastChange;
    while (change !== undefined && change.index > index) change = change.previous;
    return change?.index === index && change.isRefresh;
  }

  /** To be called between the entries that a member applies. */
  applied({ name, member }: SimNode): void {
    if (member === undefined) return;
    const index = this.indexOf(member.appliedIndex());
    if (this.#unobserved.delete(index))
      this.states[index] = withV2Index(this.states[index]!, member.v2.index);
    if (index <= this.index) return;
    let call: Call | undefined;
    while (this.index < index) call = this.#applyNext(member);
    // After a restart, the store can be ahead of the applied index.
    if (member.kv.consistentIndex > member.appliedIndex()) return;
    const { keys, compacted, leases, auth, v2 } = this.newest;
    const problem = difference(
      { revision: keys.revision, compacted, leases: leases.size, auth: auth.revision, v2: v2.index },
      {
        revision: member.revision(),
        compacted: member.kv.compactRevision,
        leases: member.lease.count!(),
        auth: member.auth.revision,
        v2: member.v2.index,
      },
    );
    if (problem)
      this.#world.report(
        'model-state',
        `${name}${problem} after entry ${member.appliedIndex()}: ${show(call)}`,
      );
  }

  #applyNext(member: Member): Call | undefined {
    const before = this.newest;
    const index = this.index + 1;
    const entry = this.#written
      .get(index)
      ?.get(this.#world.raft.tree.termAt(member.term(), this.#firstIndex + index) ?? 0);
    assert(entry !== undefined, 'an applied entry is in some WAL');
    this.#written.delete(index);
    const isObserved = index === this.indexOf(member.appliedIndex());
    if (!isObserved) this.#unobserved.add(index);
    const { call, alarm, isAboutCluster } = readEntry(entry);
    let state = call === undefined ? before : execute(before, call).state;
    if (isAboutCluster)
      state = withV2Index(state, isObserved ? member.v2.index : skipClusterEvents(member, state.v2.index));
    if (alarm?.alarm === AlarmType.NOSPACE && alarm.action !== AlarmAction.GET) {
      this.#fullMembers[alarm.action === AlarmAction.ACTIVATE ? 'add' : 'delete'](alarm.memberID);
      state = { ...state, isFull: this.#fullMembers.size > 0 };
    }
    this.states.push(state);
    if (state.keys !== before.keys) this.#compareRecords(call);
    if (call !== undefined && state !== before) this.#onChange(call, index);
    return call;
  }

  #compareRecords(call: Call | undefined): void {
    const { revision: modRevision, changes } = this.newest.keys;
    const stored = this.#world.log.at(modRevision).map(({ key, value, createRevision, version, lease }) => ({
      key,
      value,
      createRevision,
      modRevision,
      version,
      lease,
    }));
    const problem = difference(changes, stored);
    if (problem) this.#world.report('model-state', `revision ${modRevision}${problem}: ${show(call)}`);
  }
}

/** Advances a v2 index past the events about members and versions, up to the next change to a client's key. */
function skipClusterEvents(member: Member, index: number): number {
  const watcher = member.v2.watch('/0', true, false, index + 1);
  assert(!(watcher instanceof V2Error), 'the v2 history covers what a member was the first to apply');
  const isNext = watcher.take()?.node.modifiedIndex === index + 1;
  watcher.remove();
  return isNext ? skipClusterEvents(member, index + 1) : index;
}
