// Detects another cluster that writes to the same archive.
import { type Catalog, firstMark, lastMark } from '../catalog.ts';
import { NO_HISTORY, type SpanName } from '../format/names.ts';
import { CLOCK_TOLERANCE_MS, OTHER_CLUSTER_MS } from '../limits.ts';
import type { UploadContext } from './upload-context.ts';

/** Counts only clusters that have written since this one began. A predecessor stopped before then, so these ran beside it. */
export function reportOtherClusters(context: UploadContext, { spans }: Catalog, own: SpanName): void {
  const { clock, counters, logger } = context;
  const nowMs = clock.wallMs();
  const starts = spans.filter((span) => !isOtherCluster(span, own)).flatMap((one) => firstMark(one) ?? []);
  const sinceMs = Math.max(Math.min(...starts.map(({ wallMs }) => wallMs)), nowMs - OTHER_CLUSTER_MS);
  const others = spans.filter((span) => {
    const wallMs = lastMark(span)?.wallMs ?? 0;
    return isOtherCluster(span, own) && wallMs > sinceMs && wallMs <= nowMs + CLOCK_TOLERANCE_MS;
  });
  const count = new Set(others.map(({ clusterId, history }) => `${clusterId}-${history}`)).size;
  if (count > (counters.otherClusters ?? 0)) {
    logger.error('another cluster writes to this archive; give each cluster its own --archive-url', {
      spans: others.map(({ id }) => id).join(),
    });
  }
  counters.otherClusters = count;
}

/** A span without a history ID may be this cluster's own, from before it adopted one. */
export function isOtherCluster(span: SpanName, own: SpanName): boolean {
  if (span.clusterId !== own.clusterId) return true;
  return span.history !== own.history && span.history !== NO_HISTORY && own.history !== NO_HISTORY;
}
