// quorate_queue_*: whose requests the fair queues hold back. A host has series once it has had to wait.
import type { HeldBack, HeldBackCounts } from '../../../member/admission/held-back.ts';
import type { Exposition, Sample } from './exposition.ts';

export function addQueueMetrics(page: Exposition, heldBack: HeldBack): void {
  const samples = (read: (counts: HeldBackCounts) => number) => (): Sample[] =>
    Array.from(heldBack.series(), (counts) => [{ queue: counts.queue, client: counts.client }, read(counts)]);
  page.gauges(
    'quorate_queue_waiting_requests',
    'Requests that wait in a fair queue.',
    samples(({ waiting }) => waiting),
  );
  page.counters(
    'quorate_queue_requests_total',
    'Requests that had to wait in a fair queue.',
    samples(({ queued }) => queued),
  );
  page.counters(
    'quorate_queue_wait_seconds_total',
    'Time that requests have waited in a fair queue.',
    samples(({ waitedMs }) => waitedMs / 1000),
  );
  page.counters(
    'quorate_queue_refused_total',
    'Requests that were refused because a fair queue was full, or timed out in it.',
    samples(({ refused }) => refused),
  );
}
