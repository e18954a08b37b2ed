// A fuzz target is one parser of untrusted bytes, with the properties that must hold for every input.
import type { Random } from '@quorate/base';

/** A sequence of inputs that one subject receives. */
export interface Chain {
  /** Discards the subject, so that the next input gets a new one. */
  readonly reset: () => Promise<void>;
  /** Combines these inputs into one with the same effect. */
  readonly join: (inputs: readonly Uint8Array[]) => Buffer;
}

export interface FuzzTarget {
  readonly name: string;
  /**
   * Gives one input to the parser. Its documented errors are caught here; any error that escapes is a finding. Must depend on
   * nothing but the input (and, in a chain, the inputs before it).
   */
  readonly run: (input: Buffer) => void | Promise<void>;
  /** For subjects that are slow to create: one subject is reused across inputs. */
  readonly chain?: Chain;
  /** Inputs to begin with, besides the kept ones. */
  readonly seeds: () => readonly Uint8Array[];
  /** Words of the format, which the mutator inserts anywhere. */
  readonly words?: readonly (string | Uint8Array)[];
  /** Makes a whole input of the right structure. */
  readonly generate?: (random: Random) => Buffer;
  /** The share of inputs that come from `generate`, and the share of those that run without being mutated. */
  readonly mix?: { readonly generated: number; readonly intact: number };
  /** Longest input. */
  readonly maxBytes: number;
  /** The most that one input may allocate, on and off the heap, garbage included. */
  readonly memoryBytes: number;
}

/** Bytes of text. */
export function text(...parts: readonly string[]): Buffer {
  return Buffer.from(parts.join(''), 'utf8');
}

/** Runs `read`; true if it accepted, false if it threw one of the errors that it may throw. */
export function accepts(read: () => void, ...allowed: readonly (new (...args: never[]) => Error)[]): boolean {
  try {
    read();
    return true;
  } catch (error) {
    if (!allowed.some((type) => error instanceof type)) throw error;
    return false;
  }
}
