// Measures how long a cluster that has a quorum accepts no writes. It picks a majority of members that are running, listening,
// not paused and connected to each other. While that majority stays intact, a write must be acknowledged soon. Nothing is
// measured while links or disks are deliberately slow. One member of a pair is a quorum while its witness is available to it.

import { type Conditions, linkName } from './network.ts';

/** The facts about a member that the measurement needs. */
export interface Voter {
  readonly name: string;
  /** Changes with every start. */
  readonly life: number;
}

export interface Gap {
  readonly ms: number;
  /** When it ended. */
  readonly atMs: number;
  /** The worst delay of this process's own timers meanwhile. A large one shows that the machine is too busy for a verdict. */
  readonly lateMs: number;
}

export class Availability {
  readonly #nowMs: () => number;
  /** The names and lives of the majority that is being observed. */
  #majority: ReadonlyMap<string, number> = new Map();
  #isMeasured = false;
  #sinceMs = 0;
  #lateMs = 0;
  #fairMs = 0;
  readonly gaps: Gap[] = [];

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /**
   * Something about members or links has changed.
   * @param witnessed those of `up` that must be able to go on alone
   */
  changed(
    up: readonly Voter[],
    size: number,
    conditions: Conditions,
    isSlow: boolean,
    witnessed: readonly Voter[] = [],
  ): void {
    const isQuorum = (members: readonly Voter[]): boolean =>
      members.length > size / 2 || members.some((member) => witnessed.includes(member));
    const hears: Hears = (a, b) =>
      !conditions.cuts.has(linkName(a.name, b.name)) && !conditions.cuts.has(linkName(b.name, a.name));
    const clique = largestClique(up, hears);
    const now = isQuorum(clique) ? clique : witnessed.slice(0, 1);
    const before = up.filter((member) => this.#majority.get(member.name) === member.life);
    const isWhole = isQuorum(before) && before.length === this.#majority.size && isClique(before, hears);
    const picked = isWhole && now.length <= before.length ? before : now;
    const isMeasured = isQuorum(picked) && !isSlow;
    this.#majority = new Map(picked.map((member) => [member.name, member.life]));
    if (isWhole && isMeasured && this.#isMeasured) return;
    this.#isMeasured = isMeasured;
    this.#restart();
  }

  #restart(): void {
    this.#sinceMs = this.#nowMs();
    this.#lateMs = 0;
    this.#fairMs = 0;
  }

  /** This process's timer for `afterMs` has fired `lateMs` late. */
  ticked(afterMs: number, lateMs: number): void {
    this.#lateMs = Math.max(this.#lateMs, lateMs);
    if (this.#isMeasured && lateMs < afterMs) this.#fairMs += afterMs;
  }

  /** From now on, clients are trying to write. */
  begin(): void {
    this.#restart();
  }

  /** A write was acknowledged. @returns the time without one, where it was measured */
  acknowledged(): Gap | undefined {
    const atMs = this.#nowMs();
    const gap = this.#isMeasured ? { ms: atMs - this.#sinceMs, atMs, lateMs: this.#lateMs } : undefined;
    if (gap !== undefined) this.gaps.push(gap);
    this.#restart();
    return gap;
  }

  /** Whether a write is expected. */
  get isMeasured(): boolean {
    return this.#isMeasured;
  }

  /** The time without a write so far, minus the time in which the machine was too busy for a verdict; 0 if no write is expected. */
  get waitingMs(): number {
    return this.#isMeasured ? this.#fairMs : 0;
  }

  get worst(): Gap {
    return this.gaps.reduce((worst, gap) => (gap.ms > worst.ms ? gap : worst), { ms: 0, atMs: 0, lateMs: 0 });
  }
}

type Hears = (a: Voter, b: Voter) => boolean;

function isClique(members: readonly Voter[], hears: Hears): boolean {
  return members.every((a, at) => members.slice(at + 1).every((b) => hears(a, b)));
}

function largestClique(members: readonly Voter[], hears: Hears): Voter[] {
  let best: Voter[] = [];
  for (let set = 0; set < 1 << members.length; set++) {
    const chosen = members.filter((_, at) => (set >> at) & 1);
    if (chosen.length > best.length && isClique(chosen, hears)) best = chosen;
  }
  return best;
}
