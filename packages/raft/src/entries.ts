// Helpers for entries and messages that the core shares with its caller.
import { type Entry, EntryType, RaftMessage, type RaftMessageType } from '@quorate/proto';

export function newMessage(type: RaftMessageType, to: bigint): RaftMessage {
  const message = RaftMessage.create();
  message.type = type;
  message.to = to;
  return message;
}

/** An entry that has no place in the log yet. */
export function newEntry(type: EntryType, data: Uint8Array): Entry {
  return { type, term: 0, index: 0, data };
}

export function payloadBytes(entries: readonly Pick<Entry, 'data'>[]): number {
  return entries.reduce((sum, { data }) => sum + data.length, 0);
}

/**
 * A lower bound for the commit index, which a torn write can lose. Each membership change in the log proves that the previous one
 * was committed.
 */
export function committedByChanges(entries: readonly Entry[]): number {
  return entries.filter(({ type }) => type !== EntryType.EntryNormal).at(-2)?.index ?? 0;
}
