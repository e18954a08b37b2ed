// Reports the connections that the fair queues throttle most.
import type { TopResponse } from '@quorate/proto';
import type { HeldBack } from '../../../member/admission/held-back.ts';
import { maxReportedRows } from '../../dispatch/activity/limits.ts';
import { sourceMessage, type Visibility } from './requests.ts';

export function reportHeldBack(heldBack: HeldBack, { showsV2 }: Visibility): Partial<TopResponse> {
  const rows = heldBack
    .connections()
    .filter(({ isV2 }) => showsV2 || !isV2)
    .sort((a, b) => b.refused - a.refused || b.waiting - a.waiting || b.waitedMs - a.waitedMs)
    .slice(0, maxReportedRows);
  return {
    heldBack: rows.map(({ isV2, user, client, queue, waiting, queued, waitedMs, refused }) => ({
      source: sourceMessage({ api: isV2 ? 'v2' : 'v3', user, client, key: '', rangeEnd: '' }),
      queue,
      waiting,
      queued,
      waitedUs: Math.round(waitedMs * 1000),
      refused,
    })),
  };
}
