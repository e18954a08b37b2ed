// Groups the open watchers by connection, user and prefix, and keeps the groups that lag most or are largest.
import { keyFromLatin1, latin1Key, prefixRangeEnd } from '@quorate/base';
import type { TopResponse } from '@quorate/proto';
import { maxReportedRows, maxWorkingRows } from '../../dispatch/activity/limits.ts';
import { prefixOfRange } from '../../dispatch/activity/prefix.ts';
import { type Source, sourceOf, type WatcherSource } from '../../dispatch/activity/recorder.ts';
import { activityStepItems } from '../limits.ts';
import { sourceMessage, type Visibility } from './requests.ts';

interface Group {
  source: Source;
  count: number;
  lag: number;
  bufferedBytes: number;
}

export function* reportWatchers(
  sources: Iterable<WatcherSource>,
  { showsV2 }: Visibility,
): Generator<void, Partial<TopResponse>> {
  let groups = new Map<string, Group>();
  let watcherCount = 0;
  for (const stream of sources) {
    for (const watcher of stream.openWatchers()) {
      if (++watcherCount % activityStepItems === 0) yield;
      if (watcher.api === 'v2' && !showsV2) continue;
      const { lag, bufferedBytes } = watcher;
      const source = sourceOf(watcher, watcher);
      const prefix = prefixOfRange(watcher);
      const name = JSON.stringify([source.api, source.client, source.user, prefix]);
      const group = groups.get(name);
      if (group === undefined) {
        if (groups.size >= maxWorkingRows) groups = new Map(worst(groups, maxWorkingRows / 2));
        groups.set(name, { source, count: 1, lag, bufferedBytes });
        continue;
      }
      group.count++;
      group.lag = Math.max(group.lag, lag);
      group.bufferedBytes = Math.max(group.bufferedBytes, bufferedBytes);
      if (group.source.key !== source.key || group.source.rangeEnd !== source.rangeEnd)
        group.source = { ...source, key: prefix, rangeEnd: latin1Key(prefixRangeEnd(keyFromLatin1(prefix))) };
    }
  }
  const watchers = worst(groups, maxReportedRows).map(([, group]) => ({
    ...group,
    source: sourceMessage(group.source),
  }));
  return { watchers, watcherCount };
}

function worst(groups: ReadonlyMap<string, Group>, count: number): [string, Group][] {
  return [...groups]
    .sort(([, a], [, b]) => b.lag - a.lag || b.bufferedBytes - a.bufferedBytes || b.count - a.count)
    .slice(0, count);
}
