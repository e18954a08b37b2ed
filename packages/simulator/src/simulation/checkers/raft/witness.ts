// The witness's rules (server/src/member/witness/DESIGN.md), judged from the calls that members make to it, and from their WALs.
// It also tells the other Raft checkers when a member is entitled to be a quorum by itself.
import { hex64, latin1Key } from '@quorate/base';
import { ConfChange, ConfChangeType, type Entry, EntryType } from '@quorate/proto';
import { describePosition, type LogTree, type Position } from './log-tree.ts';
import type { MemberView } from './member-view.ts';

/** The checker's own reading of a record. */
export interface PlainRecord {
  readonly id: string;
  readonly index: number;
  readonly holder: bigint | undefined;
  readonly floor: number;
  readonly counter: number;
  readonly isRetired: boolean;
}

export function readRecord(bytes: Uint8Array | undefined): PlainRecord | undefined {
  const json = /^quorate-witness 1 \w+\n(.*)\n$/.exec(latin1Key(bytes ?? new Uint8Array()))?.[1];
  if (json === undefined) return undefined;
  const { registration, holder, floor, counter, retiredBy } = JSON.parse(json);
  const { id, index } = registration;
  return {
    id,
    index,
    holder: holder && BigInt(`0x${holder.id}`),
    floor: floor.index,
    counter,
    isRetired: retiredBy !== undefined,
  };
}

interface Registered extends Position {
  readonly id: string;
  readonly pair: readonly bigint[];
}

export class WitnessChecker {
  readonly #tree: LogTree;
  /** The registrations and membership changes of every log, by index and term. */
  readonly #registrations = new Map<string, Registered>();
  readonly #changes = new Map<string, Position & { readonly change: ConfChange }>();
  /** The view of each member's latest process. */
  readonly #views = new Map<bigint, MemberView>();

  constructor(tree: LogTree) {
    this.#tree = tree;
  }

  started(view: MemberView): void {
    this.#views.set(view.id, view);
  }

  written({ type, index, term, data }: Entry): void {
    const key = `${index} ${term}`;
    if (type !== EntryType.EntryNormal) {
      this.#changes.set(key, { index, term, change: ConfChange.decode(data) });
      return;
    }
    const found = data.length < 100 && /quorate-witness:(\w{16})(\w{16})(\w{16})$/.exec(latin1Key(data));
    if (!found) return;
    const [, id = '', ...pair] = found;
    this.#registrations.set(key, { index, term, id, pair: pair.map((one) => BigInt(`0x${one}`)) });
  }

  /** The registration whose record is current for this member (rule 4). */
  current(view: MemberView): Registered | undefined {
    const isInLog = (position: Position): boolean => this.#tree.contains(view.wal.written.log, position);
    const [last] = [...this.#registrations.values()].filter(isInLog).sort((a, b) => b.index - a.index);
    if (last?.pair.includes(view.id) !== true) return undefined;
    const ends = ({ type, nodeID }: ConfChange): boolean =>
      type === ConfChangeType.ConfChangeAddNode ||
      (type === ConfChangeType.ConfChangeRemoveNode && nodeID === view.id);
    const isEnded = [...this.#changes.values()].some(
      (one) => one.index > last.index && ends(one.change) && isInLog(one),
    );
    return isEnded ? undefined : last;
  }

  /** A member sends a write of the record. @param before what it would replace */
  writing(view: MemberView, before: PlainRecord | 'damaged' | undefined, record: PlainRecord): void {
    const report = (message: string): void => view.reportOfWal('witness', message);
    const { committed } = this.#tree;
    if (before === 'damaged') report('overwrites a damaged record');
    else if (before?.isRetired === true) report('overwrites a retired record');
    else if (before?.id !== record.id) {
      const registered = [...this.#registrations.values()].find(({ id }) => id === record.id);
      if (registered === undefined || !this.#tree.contains(committed, registered))
        report('writes the record of a registration that its peer has not acknowledged');
      if (record.holder !== undefined || (before?.index ?? 0) >= record.index)
        report('begins a record that is not free, or replaces a later one');
    } else if (before.holder !== record.holder) {
      const current = this.current(view);
      const peer = this.#views.get(current?.pair.find((id) => id !== view.id) ?? 0n);
      if ((before.holder ?? record.holder) !== view.id || (before.holder && record.holder))
        report('changes the holder of a record that is neither free nor its own');
      else if (current?.id !== record.id) report('takes or frees a record that is not current');
      else if (record.holder === undefined && !this.#tree.contains(peer!.wal.synced.log, committed))
        report(`frees the record although ${hex64(peer!.id)} lacks committed ${describePosition(committed)}`);
    }
  }
}
