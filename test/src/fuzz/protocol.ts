// The messages between the fuzzing thread and its watchdog.

/** The longest input of any target, and thus the space for the current input. */
export const INPUT_ROOM_BYTES = 1 << 20;
/** Shared memory: how many inputs were begun, the length of the one under way, and its bytes. */
export const BEGUN_SLOT = 0;
export const LENGTH_SLOT = 1;
export const INPUT_OFFSET_BYTES = 8;

/** The time limit for one input. */
export const INPUT_LIMIT_MS = 1000;
/** An input that takes this much CPU time counts as a hang, */
export const HANG_CPU_MS = 30_000;
/** and so does one that waits this long, even on a busy machine. */
export const HANG_MS = 600_000;
/** The memory that may stay allocated when all inputs are done. */
export const RETAINED_BYTES = 32 * 2 ** 20;

export interface FuzzOrder {
  readonly target: string;
  readonly seed: number;
  readonly inputs: number;
  readonly milliseconds: number;
  /** Looks for inputs that reach something new. */
  readonly explore: boolean;
  /** Replaces the kept corpus by the inputs that together reach the most. */
  readonly save: boolean;
  readonly shared: SharedArrayBuffer;
}

export interface FuzzFigures {
  readonly target: string;
  readonly inputs: number;
  readonly seconds: number;
  /** The CPU time of the whole process, which gives a rate that is independent of other load. */
  readonly cpuSeconds: number;
  readonly corpus: number;
  readonly blocks: number;
  /** The wall time of the slowest input. On a busy machine, most of it is due to other processes. */
  readonly worstMs: number;
  /** The largest growth of the memory in use during one input. */
  readonly worstBytes: number;
  /** The most memory that was in use at any time. */
  readonly peakBytes: number;
}

export interface Finding {
  readonly target: string;
  readonly kind: 'crash' | 'slow' | 'memory' | 'leak' | 'hang' | 'end of the thread';
  readonly report: string;
  readonly input: Uint8Array;
}

export type FuzzOutcome =
  | { readonly figures: FuzzFigures; readonly finding?: undefined }
  | { readonly figures: FuzzFigures | undefined; readonly finding: Finding };
