// Finds the registration that is in force at the end of this member's log (rule 4 in DESIGN.md).
import { equalBytes, hex64, utf8Text } from '@quorate/base';
import { AlarmRequest, ConfChange, InternalRaftRequest, RequestHeader } from '@quorate/proto';
import { ConfChangeType, type Entry, EntryType, type LogView, type Position } from '@quorate/raft';
import type { Registration } from '../../contracts/witness.ts';

const ID_DIGITS = 16;

/**
 * A registration is a request to list the alarms, whose user name holds the three IDs. Go etcd and earlier releases apply it
 * without any effect, so they can replay a log that contains one. No client can forge it, because every client's request has
 * a request ID in its header.
 */
export function encodeRegistration({ id, pair }: Omit<Registration, 'index'>): Uint8Array {
  const digits = [id, ...pair.map(hex64)].map((one) => one.padStart(ID_DIGITS, '0')).join('');
  const header = RequestHeader.create({ username: `quorate-witness:${digits}` });
  return InternalRaftRequest.encode(InternalRaftRequest.create({ header, alarm: AlarmRequest.create() }));
}

let template: Uint8Array | undefined;

export function registrationIn({ type, index, data }: Entry): Registration | undefined {
  template ??= encodeRegistration({ id: '', pair: [0n, 0n] });
  if (type !== EntryType.EntryNormal || data.length !== template.length) return undefined;
  const start = template.length - 3 * ID_DIGITS;
  if (!equalBytes(data.subarray(0, start), template.subarray(0, start))) return undefined;
  const [id = '', ...pair] = utf8Text(data.subarray(start)).match(/[0-9a-f]{16}/g) ?? [];
  return pair.length === 2 ? { id, index, pair: pair.map((one) => BigInt(`0x${one}`)) } : undefined;
}

/**
 * Whether a membership change ends a pair's registration, even if it is refused when it is applied.
 * @param voters those whose removal does
 */
export function endsRegistration({ type, nodeID }: ConfChange, voters: readonly bigint[]): boolean {
  if (type === ConfChangeType.ConfChangeRemoveNode) return voters.includes(nodeID);
  return type === ConfChangeType.ConfChangeAddNode;
}

/** @param remover a member that keeps the registration while it removes its peer */
function after(before: Registration | undefined, entry: Entry, remover?: bigint): Registration | undefined {
  if (entry.type === EntryType.EntryNormal) return registrationIn(entry) ?? before;
  if (before === undefined) return undefined;
  const voters = remover === undefined ? before.pair : [remover];
  return endsRegistration(ConfChange.decode(entry.data), voters) ? undefined : before;
}

export class Registrations {
  /** The registration in force at `appliedIndex`. Undefined if there is none, or this member cannot tell. */
  applied: Registration | undefined;
  appliedIndex: number;
  /** The index of the last applied entry that ended a registration. */
  endedIndex = 0;
  readonly #log: LogView;
  readonly #self: bigint;
  /** The index of the last applied membership change, or that of the snapshot. */
  #changedIndex: number;
  /** The result for the log as it ended when it was last searched. */
  #searched: (Position & { readonly found: Registration | undefined }) | undefined;

  constructor(log: LogView, self: bigint, snapshotIndex: number) {
    this.#log = log;
    this.#self = self;
    this.#changedIndex = this.appliedIndex = snapshotIndex;
  }

  /** The last registration in the log, committed or not, unless a change of voters follows it. */
  get current(): Registration | undefined {
    const log = this.#log;
    const searched = this.#searched;
    const isValid =
      searched !== undefined &&
      searched.index > this.appliedIndex &&
      log.termAt(searched.index) === searched.term;
    let found = isValid ? searched.found : this.applied;
    for (let index = (isValid ? searched.index : this.appliedIndex) + 1; index <= log.last; index++)
      found = after(found, log.entryAt(index)!, this.#self);
    this.#searched = { index: log.last, term: log.end.term, found };
    return found;
  }

  apply(entry: Entry): void {
    const next = after(this.applied, entry);
    if (next === undefined && this.applied !== undefined) this.endedIndex = entry.index;
    this.applied = next;
    this.appliedIndex = entry.index;
    if (entry.type === EntryType.EntryNormal) return;
    this.#changedIndex = entry.index;
    this.#searched = undefined;
  }

  /**
   * Adopts a registration that lies in this member's snapshot, from its own file or from its peer. The source must have seen it
   * in force after the snapshot, and after every membership change that this member has applied since.
   * @returns whether it was adopted
   */
  learn(known: { readonly registration: Registration | undefined; readonly appliedIndex: number }): boolean {
    const { registration, appliedIndex } = known;
    if (registration === undefined || this.applied !== undefined) return false;
    if (registration.index > this.#changedIndex || appliedIndex < this.#changedIndex) return false;
    this.applied = registration;
    this.#searched = undefined;
    return true;
  }
}
