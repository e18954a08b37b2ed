// Checks the quota. Nothing is put while the NOSPACE alarm is active. No client gets a no-space error without an alarm or a full
// store. The store exceeds its quota by no more than the writes that were in flight.

import { coverageMark, errors } from '@quorate/base';
import { AlarmMember, AlarmType } from '@quorate/proto';
import { type Operation, writtenValues } from '../history.ts';
import type { LoggedEvent, RevisionLog } from '../revision-log.ts';
import type { SimNode } from '../sim-node.ts';
import type { Report } from '../violation.ts';

/** The store's size is checked once in this many revisions. */
const SIZE_EVERY = 16;
/** A member that has just started may exceed the size limit for this long. */
const CATCH_UP_MS = 1000;
/** The overhead of a write besides its values. */
const COST_OF_WRITE_BYTES = 1024;
const COST_OF_VALUE_BYTES = 320;

export class QuotaChecker {
  /** Writes that were refused for want of space. */
  refused = 0;
  /**
   * Once set, no-space errors are not checked: a member also returns that error if its disk is full, or if peers last reported
   * that theirs are.
   */
  hasDiskFilled = false;
  readonly #limitBytes: number;
  readonly #report: Report;
  readonly #nowMs: () => number;
  readonly #machine: (name: string) => SimNode | undefined;
  /** World time at which an alarm was last seen in force on some machine. */
  #alarmedMs = Number.NEGATIVE_INFINITY;
  /** The past peaks of each machine's store size, by machine name. Each list ascends in time and descends in size. */
  readonly #held = new Map<string, { readonly ms: number; readonly bytes: number }[]>();

  /** @param limitBytes 0 if there is no quota to check */
  constructor(
    log: RevisionLog,
    report: Report,
    limitBytes: number,
    nowMs: () => number,
    machine: (name: string) => SimNode | undefined,
  ) {
    this.#limitBytes = limitBytes;
    this.#report = report;
    this.#nowMs = nowMs;
    this.#machine = machine;
    if (limitBytes > 0) log.listeners.push((event, who) => this.#seen(event, who));
  }

  /** A machine has applied entries. */
  applied(node: SimNode): void {
    if (this.#limitBytes === 0) return;
    if (hasAlarm(node, AlarmType.NOSPACE)) this.#alarmedMs = this.#nowMs();
    this.measure(node);
  }

  /** Records the size of a machine's store. Between applied entries, it can only shrink, through a running compaction. */
  measure(node: SimNode): void {
    if (this.#limitBytes === 0) return;
    const bytes = node.backend?.size().quotaBytes ?? 0;
    const held = this.#held.get(node.name) ?? [];
    this.#held.set(node.name, held);
    while (held.length > 0 && (held.at(-1)?.bytes ?? 0) <= bytes) held.pop();
    held.push({ ms: this.#nowMs(), bytes });
  }

  /** A request failed with this error. */
  failed(operation: Operation, node: SimNode, error: unknown): void {
    if (error !== errors.noSpace) return;
    this.refused++;
    if (node.member?.kv.compacting === true) coverageMark('a refusal for lack of space meets a compaction');
    if (this.hasDiskFilled || this.#alarmedMs >= operation.invokedMs || hasAlarm(node, AlarmType.NOSPACE))
      return;
    const sizes = operation.putBytes ?? writtenValues(operation).map(({ length }) => length);
    const cost = sizes.reduce((sum, size) => sum + size + COST_OF_VALUE_BYTES, COST_OF_WRITE_BYTES);
    const now = node.backend?.size().quotaBytes ?? 0;
    // A member that is behind may have been full when it refused, and not any more when it has caught up.
    const most = this.#held.get(node.name)?.find(({ ms }) => ms >= operation.invokedMs)?.bytes ?? 0;
    const bytes = Math.max(now, most);
    if (bytes + cost >= this.#limitBytes) return;
    this.#report(
      'quota-honesty',
      `#${operation.number} ${operation.text} found no space; there is no alarm, and ${node.name} holds ${bytes} of ${this.#limitBytes} bytes`,
    );
  }

  #seen(event: LoggedEvent, who: string): void {
    if (event.deleted) return;
    const node = this.#machine(who);
    if (node === undefined) return;
    if (hasAlarm(node, AlarmType.NOSPACE)) {
      this.#alarmedMs = this.#nowMs();
      this.#report(
        'quota-honesty',
        `${who} puts ${event.key} at revision ${event.revision} under the alarm NOSPACE`,
      );
    }
    if (event.revision % SIZE_EVERY !== 0) return;
    // A member that has just started must first apply the whole log, and only then removes the compacted revisions.
    if (node.state !== 'up' || this.#nowMs() < node.upSinceMs + CATCH_UP_MS) return;
    const bytes = node.backend?.size().quotaBytes ?? 0;
    if (bytes > 2 * this.#limitBytes)
      this.#report('quota-honesty', `${who} holds ${bytes} bytes, its quota is ${this.#limitBytes}`);
  }
}

/** Whether an alarm is in force, by what the machine has applied. */
export function hasAlarm({ backend }: SimNode, type: AlarmType): boolean {
  const all = backend?.range('alarm', Buffer.alloc(1), undefined, 0) ?? [];
  return all.some(({ key }) => AlarmMember.decode(key).alarm === type);
}
