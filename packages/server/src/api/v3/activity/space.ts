// Sums the size of all stored revisions by key prefix.

import { equalBytes, keyFromLatin1, latin1Key } from '@quorate/base';
import type { ActivitySpace, SpaceRequest } from '@quorate/proto';
import type { MvccStore } from '@quorate/storage';
import { shortName } from '../../../member/admission/caller-names.ts';
import { HeavyHitters, otherRow } from '../../dispatch/activity/heavy-hitters.ts';
import { maxReportedRows, maxSpaceNameBytes, maxWorkingRows } from '../../dispatch/activity/limits.ts';
import { parentOfPrefix, prefixOfKey } from '../../dispatch/activity/prefix.ts';

const SLASH = 0x2f;

/** The key, or its directory, directly below a prefix. */
function childOf(key: Uint8Array, prefixBytes: number): string {
  const end = key.indexOf(SLASH, Math.max(1, prefixBytes)) + 1 || key.length;
  return end - prefixBytes > maxSpaceNameBytes ? otherRow : latin1Key(key.subarray(0, end));
}

export function* reportSpace(
  store: Pick<MvccStore, 'storedRecords'>,
  { prefix, children }: SpaceRequest,
): Generator<void, ActivitySpace[]> {
  const prefixes = new HeavyHitters(maxWorkingRows, children ? undefined : parentOfPrefix);
  for (const portion of store.storedRecords()) {
    for (const { key, sizeBytes, isLive } of portion) {
      // A restore that bumps the revision stores a record without a key.
      if (key.length === 0) continue;
      if (prefix.length > 0 && !equalBytes(key.subarray(0, prefix.length), prefix)) continue;
      const name = children ? childOf(key, prefix.length) : prefixOfKey(shortName(key));
      prefixes.add(name, isLive ? [1, 1, sizeBytes, 0] : [0, 1, 0, sizeBytes]);
    }
    yield;
  }
  prefixes.shrinkTo(maxReportedRows);
  return Array.from(prefixes.rows, ([name, [keys = 0, revisions = 0, liveBytes = 0, historyBytes = 0]]) => ({
    name: keyFromLatin1(name),
    other: name === otherRow,
    keys,
    revisions,
    liveBytes,
    historyBytes,
  }));
}
