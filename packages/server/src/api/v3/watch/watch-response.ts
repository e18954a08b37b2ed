// Encodes the watch ID field and the WatchResponses that carry no events.
import { ExactWatchResponse, writeBigint } from '@quorate/proto';
import { varintTag } from '../encoding/protobuf-bytes.ts';

/** The watch ID of a response that concerns no single watcher. */
export const noWatchId = -1n;

/** The tag, followed by room for the longest varint. */
const idFieldBytes = Buffer.alloc(11, varintTag(2));

/** The `watch_id = 2` field as a latin-1 string; empty for id 0, as proto3 leaves zero out. */
export function watchIdField(id: bigint): string {
  return id === 0n ? '' : idFieldBytes.toString('latin1', 0, writeBigint(idFieldBytes, 1, id));
}

/** The fields after the header of a control response. */
export interface Control {
  readonly watchId: bigint;
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly compactRevision?: number;
  readonly cancelReason?: string;
}

export function controlBody(fields: Control): Uint8Array {
  return ExactWatchResponse.encode(ExactWatchResponse.create(fields));
}

/** Whether they are equal apart from their watch IDs. */
export function isAlike(a: Control, b: Control): boolean {
  return (
    a.created === b.created &&
    a.canceled === b.canceled &&
    a.compactRevision === b.compactRevision &&
    a.cancelReason === b.cancelReason
  );
}
