// What a member with --witness-url tells its peer and its operator. See member/witness/DESIGN.md.
import type { LogPosition } from './peer-report.ts';

/** A log entry that entitles two voters to use a record with its ID. */
export interface Registration {
  readonly id: string;
  readonly index: number;
  readonly pair: readonly bigint[];
}

/** A committed position, with the store's revision there. */
export interface Floor extends LogPosition {
  readonly revision: number;
}

export interface Holder {
  readonly id: bigint;
  /** When it took the record, on its own wall clock. It is only shown to people. */
  readonly sinceMs: number;
}

/** How far a version of the record had come. */
export interface RecordAge {
  /** The indexes of its registration and of its floor. */
  readonly registered: number;
  readonly floor: number;
  readonly counter: number;
}

/** Why a member could not go on alone. */
export const WITNESS_PROBLEMS = [
  'retired',
  'writes-missing',
  'outdated',
  'unreachable',
  'ignores-conditions',
  'damaged',
  'foreign',
  'not-shared',
  'copy',
  'peer-without-witness',
  'unregistered',
  'unverified',
  'behind',
  'two-histories',
  'sick',
] as const;
export type WitnessProblem = (typeof WITNESS_PROBLEMS)[number];

/**
 * - `not-a-pair`: the cluster does not have exactly two voters, or this member is not one of them.
 * - `protected`: either member would go on if the other failed now.
 * - `unprotected`: nobody holds the record, and at least one member could not take it.
 * - `holder`: this member holds the record, or the record names it until it is taken again or given back.
 * - `peer-is-holder`: the same is true of the peer, so this member cannot serve without it.
 */
export const WITNESS_STATES = ['not-a-pair', 'protected', 'unprotected', 'holder', 'peer-is-holder'] as const;
export type WitnessState = (typeof WITNESS_STATES)[number];

export interface WitnessStatus {
  readonly state: WitnessState;
  /** Whether this member is a quorum by itself right now. */
  readonly isAlone: boolean;
  /** According to the current record, as this member last saw it. */
  readonly holder: Holder | undefined;
  readonly floor: Floor | undefined;
  readonly problem: WitnessProblem | undefined;
  /** `problem` in one line of text, with the store's error or the cure. */
  readonly reason: string | undefined;
  /** The peer's own problem, as it last reported it. */
  readonly peerProblem: WitnessProblem | undefined;
  /** One or two sentences for an operator, with the cure if there is one. */
  readonly text: string;
}

/** The witness's part of a `PeerReport`. */
export interface WitnessReport {
  /** Increases when a field other than `appliedIndex` changes, so that the peer asks for a new report. */
  readonly serial: number;
  /** The contents of this member's probe object, once it has shown that the store honors conditions. */
  readonly probe: string | undefined;
  /** The peer's `probe`, once this member has read it from the store. */
  readonly peerProbe: string | undefined;
  /** The registration that was in force at `appliedIndex`. */
  readonly registration: Registration | undefined;
  readonly appliedIndex: number;
  /** Whether the record names this member. Undefined if it has no current record, or cannot read it. */
  readonly isHolder: boolean | undefined;
  /** That of the record as it last saw it. Its peer then reads the new version, so that it can take the record with one call. */
  readonly counter: number;
  readonly isCopy: boolean;
  /** Whether this member cannot store writes although it responds, so that its peer should go on alone. */
  readonly isSick: boolean;
  /** Whether its current sync has taken an election timeout longer than usual. A peer with a fast disk then goes on alone. */
  readonly isStalled: boolean;
  readonly problem: WitnessProblem | undefined;
}
