// The metrics page, with etcd's metric names. Values are read at each scrape. testing/etcd-metrics.ts lists etcd's metrics, and
// DESIGN.md explains those that do not apply here.

import { setImmediate as nextTurn } from 'node:timers/promises';
import { memoryRefusals, QUORATE_VERSION } from '@quorate/base';
import type { GrpcRouter } from '@quorate/wire';
import type { ServerConfig } from '../../config/index.ts';
import type { Survivors } from '../../contracts/healing.ts';
import { LIFECYCLE_STATES, type LifecycleView } from '../../contracts/lifecycle.ts';
import type { MemberApi, MemberObserver } from '../../contracts/member-api.ts';
import type { ArchiveCounters } from '../../maintenance/archive/upload/archived-member.ts';
import type { BackupCounters } from '../../maintenance/backup/scheduler.ts';
import type { HeldBack } from '../../member/admission/held-back.ts';
import type { RequestDurations } from '../dispatch/activity/request-durations.ts';
import type { AuditCounters } from '../dispatch/audit-log.ts';
import { KeyCounters } from '../v2/key-counters.ts';
import type { V3Observer } from '../v3/options.ts';
import { addAgreementMetrics, addGoComparisonMetrics } from './metrics/agreement-metrics.ts';
import { addArchiveMetrics } from './metrics/archive-metrics.ts';
import { addBackupMetrics } from './metrics/backup-metrics.ts';
import { CONTENT_TYPE, Exposition, type Sample } from './metrics/exposition.ts';
import { addFitnessMetrics } from './metrics/fitness-metrics.ts';
import { addGrpcMetrics } from './metrics/grpc-metrics.ts';
import { HealthCounters } from './metrics/health-counters.ts';
import { addMemberMetrics, type Feature, MemberTimes } from './metrics/member-metrics.ts';
import { addNetworkMetrics, type NetworkView } from './metrics/network-metrics.ts';
import { addPrefixQuotaMetrics } from './metrics/prefix-quota-metrics.ts';
import { addProcessMetrics } from './metrics/process-metrics.ts';
import { addQueueMetrics } from './metrics/queue-metrics.ts';
import { addSettingsMetrics } from './metrics/settings-metrics.ts';
import { addStoreMetrics, StoreTimes, type WatchNumbers } from './metrics/store-metrics.ts';
import { addV2HttpMetrics } from './metrics/v2-http-metrics.ts';
import { addWitnessMetrics } from './metrics/witness-metrics.ts';

/** The metrics of one member. The observers record the events that cannot be read from the member during a scrape. */
export interface Metrics {
  readonly memberObserver: MemberObserver;
  /** The state of the process, which the health pages show too. */
  readonly lifecycle: LifecycleView | undefined;
  /** Startup progress: the number of revisions that have been read from the store. */
  readonly revisionsRestored: number;
  readonly v3Observer: V3Observer;
  readonly health: HealthCounters;
  readonly audit: AuditCounters;
  /** Of /v2/keys. */
  readonly v2Keys: KeyCounters;
  /**
   * Exposes a member's metrics until it stops. They are removed then, because its store is closed while the next member instance
   * starts.
   */
  bindMember(member: MemberApi, features: readonly Feature[]): void;
  /** Shows the counters of scheduled backups, and returns them. */
  bindBackups(intervalMs: number): BackupCounters;
  /** The same for the archive. */
  bindArchive(): ArchiveCounters;
  bindNetwork(network: NetworkView): void;
  bindQueues(heldBack: HeldBack): void;
  bindRequests(durations: RequestDurations): void;
  bindSettings(config: ServerConfig): void;
  /** Shows the calls of all methods registered by now. `extensive`: with their durations. */
  bindGrpc(router: GrpcRouter, extensive: boolean): void;
  /** Shows the peer URLs of former members that still run on the data from before this cluster's restore or recovery. */
  survivorsFound(urls: Survivors): void;
  render(): Promise<{ readonly contentType: string; readonly body: string }>;
}

/** A counter with labels. It keeps every combination of labels, so there must be few. */
class LabelledCounter {
  readonly #counts = new Map<string, { readonly labels: Readonly<Record<string, string>>; value: number }>();

  add(labels: Readonly<Record<string, string>>, count = 1): void {
    const key = Object.values(labels).join('\0');
    const known = this.#counts.get(key);
    if (known === undefined) this.#counts.set(key, { labels, value: count });
    else known.value += count;
  }

  samples(): Sample[] {
    return [...this.#counts.values()].map(({ labels, value }) => [labels, value]);
  }
}

/** Makes the metrics of a member that is about to start, and of those that replace it in this process. */
export function createMetrics(
  certificateExpiries: () => Sample[] = () => [],
  lifecycle?: LifecycleView,
  reloadFailures: () => Sample[] = () => [],
): Metrics {
  const page = new Exposition();
  page.gauges('quorate_build_info', 'The release of Quorate.', () => [[{ version: QUORATE_VERSION }, 1]]);
  page.gauges(
    'quorate_lifecycle_state',
    '1 for the current state of the process, and 0 for the others.',
    () => LIFECYCLE_STATES.map((state) => [{ state }, Number(state === lifecycle?.name)]),
  );
  page.gauges(
    'quorate_tls_certificate_expiry_timestamp_seconds',
    'When the first certificate that is in use from a certificate or CA file expires.',
    certificateExpiries,
  );
  page.gauges(
    'quorate_tls_reload_failed',
    'Whether a certificate or CA file has changed and cannot be loaded.',
    reloadFailures,
  );
  /** The metrics that are read from the running member. */
  const memberPart = new Exposition();
  const processPart = addProcessMetrics(page);
  const memberTimes = new MemberTimes();
  const storeTimes = new StoreTimes();
  const watches: WatchNumbers = { watchers: 0, streams: 0, events: 0 };
  const health = new HealthCounters();
  health.addTo(page);
  const audit: AuditCounters = { written: 0, dropped: 0 };
  page.counter('quorate_audit_records_total', 'Audit records written.', () => audit.written);
  page.counter(
    'quorate_audit_records_dropped_total',
    'Audit records that could not be written.',
    () => audit.dropped,
  );
  page.counters(
    'quorate_memory_refusals_total',
    'Requests and clients that a limit on memory has refused or dropped.',
    () => Array.from(memoryRefusals(), ([limit, count]) => [{ limit }, count]),
  );
  const v2Keys = new KeyCounters();
  addV2HttpMetrics(page, v2Keys);

  const clientRequests = new LabelledCounter();
  page.counters('etcd_server_client_requests_total', 'Total client requests by client API version.', () =>
    clientRequests.samples(),
  );
  const streamFailures = new LabelledCounter();
  page.counters('etcd_network_server_stream_failures_total', 'Total failed client streams.', () =>
    streamFailures.samples(),
  );
  const promotionFailures = new LabelledCounter();
  page.counters('etcd_server_learner_promote_failures', 'Total failed learner promotions by reason.', () =>
    promotionFailures.samples(),
  );
  let backups: BackupCounters | undefined;
  let archive: ArchiveCounters | undefined;
  let survivors: Survivors = { restored: [], recovered: [] };
  page.gauges('quorate_history_survivor', 'A member that still runs on the data from before a restore.', () =>
    survivors.restored.map((url) => [{ peer_url: url }, 1]),
  );
  page.gauges(
    'quorate_history_recovery_survivor',
    'A former member that waits with writes that a recovery lacks.',
    () => survivors.recovered.map((url) => [{ peer_url: url }, 1]),
  );
  let promotions = 0;
  page.counter(
    'etcd_server_learner_promote_successes',
    'Learners promoted through this member.',
    () => promotions,
  );

  return {
    memberObserver: memberTimes,
    lifecycle,
    get revisionsRestored() {
      return memberTimes.revisionsRestored;
    },
    v3Observer: {
      clientRequests: (type, version, count) =>
        clientRequests.add({ type, client_api_version: version }, count),
      watchers: (change) => {
        watches.watchers += change;
      },
      watchStreams: (change) => {
        watches.streams += change;
      },
      watchEvents: (count) => {
        watches.events += count;
      },
      streamFailure: (direction, stream) => streamFailures.add({ Type: direction, API: stream }),
      learnerPromoted: (failure) => {
        if (failure === undefined) promotions++;
        else promotionFailures.add({ Reason: failure });
      },
    },
    health,
    audit,
    v2Keys,
    bindMember: (member, features) => {
      addMemberMetrics(memberPart, member, memberTimes, features);
      addStoreMetrics(memberPart, member, storeTimes, watches);
      addAgreementMetrics(memberPart, member.agreement, member.membership, member.goDifferences);
      addGoComparisonMetrics(memberPart, member.goComparisons);
      addFitnessMetrics(memberPart, member.fitness);
      addPrefixQuotaMetrics(memberPart, member);
      addWitnessMetrics(memberPart, () => member.witnessStatus());
      member.onStopping(() => memberPart.clear());
    },
    bindBackups: (intervalMs) => {
      backups ??= addBackupMetrics(page, intervalMs);
      return backups;
    },
    bindArchive: () => {
      archive ??= addArchiveMetrics(page);
      return archive;
    },
    bindNetwork: (network) => addNetworkMetrics(page, network),
    bindQueues: (heldBack) => addQueueMetrics(page, heldBack),
    bindRequests: (durations) =>
      page.histograms(
        'etcd_server_request_duration_seconds',
        'Latency of v3 requests in seconds, by type.',
        () => durations.samples(),
      ),
    bindSettings: (config) => addSettingsMetrics(page, config),
    bindGrpc: (router, extensive) => addGrpcMetrics(page, router, extensive),
    survivorsFound: (urls) => {
      survivors = urls;
    },
    render: async () => {
      let body = memberPart.render();
      // Each part takes some milliseconds, so requests are served in between.
      for (const part of [() => page.render(), processPart]) body += await nextTurn().then<string>(part);
      return { contentType: CONTENT_TYPE, body };
    },
  };
}
