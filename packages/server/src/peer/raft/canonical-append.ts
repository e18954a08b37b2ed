// Re-encodes the entries that earlier releases logged, so that a Go member that catches up does not misread them.
import { EntryType, type Message } from '@quorate/raft';
import { canonicalEntry } from '../../state/apply/canonical-entry.ts';

/** The message with its entries in the canonical encoding. The log's own entries are not changed. */
export function withCanonicalEntries(message: Message): Message {
  if (message.entries.length === 0) return message;
  const entries = message.entries.map((entry) => {
    const data = entry.type === EntryType.EntryNormal ? canonicalEntry(entry.data) : entry.data;
    return data === entry.data ? entry : { ...entry, data };
  });
  return { ...message, entries };
}
