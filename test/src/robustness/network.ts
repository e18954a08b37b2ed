// The network between the members of a run: their addresses, and the faults of the links between them.

/** What a network can do to a link. */
export type LinkTrouble = 'cut' | 'delay' | 'loss' | 'bandwidth';

/** The impairment of everything that a member sends to the others. */
export interface Impairment {
  readonly delayMs: number;
  /** The share of packets that are lost. */
  readonly loss: number;
  /** Infinity: no limit. */
  readonly bytesPerSecond: number;
}

export const UNIMPAIRED: Impairment = { delayMs: 0, loss: 0, bytesPerSecond: Number.POSITIVE_INFINITY };

/** The state of all links. Links that are not listed are healthy. */
export interface Conditions {
  /** Directed links that carry nothing, named by `linkName`. */
  readonly cuts: ReadonlySet<string>;
  /** By the name of the member that sends. */
  readonly impaired: ReadonlyMap<string, Impairment>;
}

export const FAIR: Conditions = { cuts: new Set(), impaired: new Map() };

export function linkName(from: string, to: string): string {
  return `${from}>${to}`;
}

/** Where a member lives. */
export interface Place {
  readonly host: string;
  readonly clientPort: number;
  readonly peerListenPort: number;
  /** The port that its peers dial. */
  readonly peerPort: number;
  /** A command that runs the member there; its arguments follow. */
  readonly inside?: readonly [string, ...string[]];
}

export interface Network {
  readonly name: string;
  /** The address at which members reach this process. */
  readonly ownHost: string;
  readonly can: ReadonlySet<LinkTrouble>;
  addMember(name: string): Promise<Place>;
  /** Records the member's current process ID. */
  started(name: string, pid: number): void;
  apply(conditions: Conditions): Promise<void>;
  dispose(): Promise<void>;
}
