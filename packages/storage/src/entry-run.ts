// Records side by side in one buffer, so that many can be passed between components without an object for each.
import { asBuffer } from '@quorate/base';

/** Records by ascending key. With values, `bytes` holds key, value, key, value …; without, the keys alone. */
export interface EntryRun {
  readonly count: number;
  /** Key size and value size of each record. */
  readonly sizes: Uint32Array;
  readonly bytes: Uint8Array;
}

/** The records of a run with values, as views. */
export function entriesOf({ count, sizes, bytes }: EntryRun): [key: Buffer, value: Buffer][] {
  const buffer = asBuffer(bytes);
  const entries: [Buffer, Buffer][] = [];
  for (let one = 0, key = 0; one < count; one++) {
    const value = key + (sizes[2 * one] as number);
    const end = value + (sizes[2 * one + 1] as number);
    entries.push([buffer.subarray(key, value), buffer.subarray(value, end)]);
    key = end;
  }
  return entries;
}
