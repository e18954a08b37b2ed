// What the sync thread and its caller share. The package's DESIGN.md draws the states of a write.
//
// Invariant: a write's bytes and fields belong to the thread while its state is `awaited` or `detached`, and otherwise to the caller.
// Both sides change the state atomically, so they agree on whether a message reports the outcome.
import type { StatsFs } from 'node:fs';

/** Indexes into the shared words: the state of the write, the length of a pending call, and a counter that wakes the thread. */
export const Word = { state: 0, callBytes: 1, requests: 2 } as const;
/** Indexes into the shared fields of a write. */
export const Field = { descriptor: 0, length: 1, position: 2, sync: 3, writeMs: 4, syncMs: 5 } as const;
/** The caller blocks during an `awaited` write, and gets a message after a `detached` one. */
export const State = { starting: 0, idle: 1, awaited: 2, detached: 3, failed: 4 } as const;
/** The usual message is a number, which is cheaper to send than an object. */
export const Signal = { started: 0, written: 1 } as const;

export interface SyncMemory {
  readonly words: Int32Array;
  readonly fields: Float64Array;
  readonly bytes: Uint8Array;
  /** A `FileCall` as JSON. */
  readonly callText: Uint8Array;
}

/** A system error, with the number of bytes that were written before it. */
export type WriteFailure = NodeJS.ErrnoException & { readonly written?: number };

/** The periodic calls, which change nothing. */
export type Probe =
  | readonly [name: 'statfs' | 'size' | 'list', path: string]
  | readonly [name: 'sample', path: string, offset: number, length: number];

/** Some bytes of a file. Those after its end are zero. */
export interface FileSample {
  readonly inode: bigint;
  readonly bytes: Uint8Array;
}

/** A probe, or one of the calls for a new WAL segment. */
export type FileCall =
  | Probe
  | readonly [name: 'open', path: string, flags: number, mode: number]
  | readonly [name: 'truncate', descriptor: number, size: number]
  | readonly [name: 'rename', from: string, to: string]
  | readonly [name: 'syncDirectory', path: string];

/** The descriptor from `open`, or the result of a probe. */
export type CallResult = number | StatsFs | string[] | FileSample;

/** A plain object, because an Error loses its own properties in a message. */
export type Failure = {
  readonly [Field in 'code' | 'syscall' | 'written']?: WriteFailure[Field] | undefined;
} & { readonly message: string };

export type Message =
  | (typeof Signal)[keyof typeof Signal]
  | { readonly isCall?: true; readonly failure?: Failure; readonly result?: CallResult | undefined };

export function isProbe(name: FileCall[0]): boolean {
  return name === 'statfs' || name === 'size' || name === 'list' || name === 'sample';
}

export function isWriting(state: number): boolean {
  return state === State.awaited || state === State.detached;
}
