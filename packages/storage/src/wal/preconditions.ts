// What the WAL requires of its caller. A violation would write a log that cannot be read back, so it is caught first.
import { assert } from '@quorate/base';
import type { Entry } from '@quorate/proto';

/** Entries are consecutive, their terms never fall, and the first leaves no gap after `lastIndex`. */
export function assertAppendable(entries: readonly Entry[], lastIndex: number): void {
  let previous = entries[0];
  if (previous === undefined) return;
  assert(previous.index >= 1 && previous.index <= lastIndex + 1, 'saved entries leave no gap in the WAL');
  for (let at = 1; at < entries.length; at++) {
    const entry = entries[at] as Entry;
    assert(entry.index === previous.index + 1, 'saved entries have consecutive indexes');
    assert(entry.term >= previous.term, 'the terms of saved entries never fall');
    previous = entry;
  }
}
