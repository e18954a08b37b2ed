// Merges the recorder's periods into the request tables of a TopResponse.
import { keyFromLatin1 } from '@quorate/base';
import type { ActivitySource, ActivityUsage, TopResponse } from '@quorate/proto';
import { type HeavyHitters, otherRow } from '../../dispatch/activity/heavy-hitters.ts';
import { maxReportedRows, maxSlowestRequests, maxWorkingRows } from '../../dispatch/activity/limits.ts';
import {
  type ActivityRecorder,
  createTables,
  rowTags,
  type Source,
  tableNames,
} from '../../dispatch/activity/recorder.ts';

export interface Visibility {
  /** Whether the caller may see v2 keys and user names. */
  readonly showsV2: boolean;
}

export function* reportRequests(
  activity: ActivityRecorder,
  { showsV2 }: Visibility,
): Generator<void, Partial<TopResponse>> {
  const { periods, lengthMs } = activity.window();
  const nowMs = activity.clock.nowMs();
  const tables = createTables(maxWorkingRows);
  const report: Partial<TopResponse> = {
    windowMs: Math.ceil(lengthMs),
    sampled: periods.some(({ isSampled }) => isSampled),
    slowest: periods
      .flatMap(({ slowest }) => slowest)
      .filter(({ api }) => showsV2 || api !== 'v2')
      .sort((a, b) => b.durationMs - a.durationMs)
      .slice(0, maxSlowestRequests)
      .map((request) => ({
        source: sourceMessage(request),
        method: request.method,
        durationUs: Math.round(request.durationMs * 1000),
        ageMs: Math.round(nowMs - request.endedMs),
        bytesIn: request.bytesIn,
        bytesOut: request.bytesOut,
        keysScanned: Math.round(request.keysScanned),
        error: request.error,
      })),
  };
  for (const table of tableNames) {
    const hidesV2 = !showsV2 && table !== 'methods';
    for (const period of periods) {
      for (const [name, measures] of period.tables[table].rows)
        tables[table].add(hidesV2 && name.startsWith(rowTags.v2) ? otherRow : name, measures);
    }
    report[table] = usageOf(tables[table]);
    yield;
  }
  return report;
}

function usageOf(table: HeavyHitters): ActivityUsage[] {
  table.shrinkTo(maxReportedRows);
  return Array.from(table.rows, ([name, measures]) => {
    const [requests = 0, writes = 0, errors = 0, bytesIn = 0, bytesOut = 0, keysScanned = 0] = measures.map(
      Math.round,
    );
    const row = {
      name: keyFromLatin1(name.slice(1)),
      v2: name.startsWith(rowTags.v2),
      other: name === otherRow,
    };
    return { ...row, requests, writes, errors, bytesIn, bytesOut, keysScanned };
  });
}

export function sourceMessage({ api, user, client, key, rangeEnd }: Source): ActivitySource {
  return {
    v2: api === 'v2',
    user: keyFromLatin1(user),
    client,
    key: keyFromLatin1(key),
    rangeEnd: keyFromLatin1(rangeEnd),
  };
}
