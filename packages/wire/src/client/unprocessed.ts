import type { CallStatus } from '../types.ts';

/** The metadata of a call that no handler has seen. It is compared by identity, so no response can imitate it. */
export const UNPROCESSED: ReadonlyMap<string, string> = new Map();

/** Whether the call was never sent, or its peer has proved that it did not process it. */
export function isUnprocessed({ metadata }: Pick<CallStatus, 'metadata'>): boolean {
  return metadata === UNPROCESSED;
}
