// The modes of `--auto-compaction-mode`.
import { assert } from '@quorate/base';
import type { AutoCompaction } from '../../config/server-config.ts';
import { type CompactionPolicy, Compactor, type CompactorHost } from './compactor.ts';
import { periodicMaxIntervalMs, revisionCheckIntervalMs, samplesPerInterval } from './limits.ts';

/** The compactor of these settings, or undefined when automatic compaction is off. */
export function createCompactor(host: CompactorHost, settings: AutoCompaction): Compactor | undefined {
  switch (settings.mode) {
    case 'off':
      return undefined;
    case 'periodic':
      return new Compactor(host, periodicPolicy(host, settings.retentionMs));
    case 'revision':
      return new Compactor(host, revisionPolicy(host, settings.retention));
  }
}

/**
 * etcd's `periodic` mode: the revision is sampled regularly, and the sample that is as old as the retention is compacted.
 * That happens once per retention, but at least once an hour. The first compaction waits for one whole retention.
 */
function periodicPolicy(host: CompactorHost, retentionMs: number): CompactionPolicy {
  assert(retentionMs > 0, 'periodic compaction needs a positive retention');
  const intervalMs = Math.min(retentionMs, periodicMaxIntervalMs);
  const tickMs = intervalMs / samplesPerInterval;
  const maxSamples = Math.floor(retentionMs / tickMs) + 1;
  /** Oldest first, so that the first is one retention old once the list is full. */
  const samples: number[] = [];
  let waitMs = retentionMs;
  return {
    mode: 'periodic',
    tickMs,
    fields: { 'compact-period': `${retentionMs}ms` },
    sample() {
      samples.push(host.revision());
      if (samples.length > maxSamples) samples.shift();
    },
    dueRevision(lastRevision, elapsedMs) {
      // Half a millisecond of slack: sampling intervals are fractions whose sum may fall short of the whole.
      if (elapsedMs < waitMs - 0.5 || samples[0] === lastRevision) return undefined;
      waitMs = intervalMs;
      return samples[0];
    },
  };
}

/** etcd's `revision` mode: every five minutes, compact at the current revision minus the retention. */
function revisionPolicy(host: CompactorHost, retention: number): CompactionPolicy {
  assert(retention > 0, 'revision compaction needs a positive retention');
  return {
    mode: 'revision',
    tickMs: revisionCheckIntervalMs,
    fields: { 'revision-compaction-retention': retention },
    dueRevision(lastRevision) {
      const revision = host.revision() - retention;
      return revision <= 0 || revision === lastRevision ? undefined : revision;
    },
  };
}
