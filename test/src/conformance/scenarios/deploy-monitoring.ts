// Checks the alert rules and the dashboard with promtool, and against the metrics of a running member.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parse } from 'yaml';
import { CertificateAuthority } from '../../harness/certificates.ts';
import { eventually, TestCluster } from '../../harness/cluster.ts';
import { projectRoot } from '../../harness/process.ts';
import { check, run, type Scenario, whenOk, writeDocuments } from './scenario.ts';

const ALERTS = join(projectRoot, 'deploy/alerts.yaml');
const DASHBOARD = join(projectRoot, 'deploy/dashboard.json');

/** Values are `START`, `START+INCREASE_PER_MINUTE`, or ENDS. */
type Series = readonly [metric: string, healthy: string, faulty: string, label?: string];

/** A series that ends after ten minutes, as that of a deleted pod does. */
const ENDS = '1x10 stale';

const CASES: Readonly<Record<string, readonly Series[]>> = {
  QuorateMemberDown: [['up', '1', '0']],
  QuorateMajorityDown: [
    ['up', '1', '1', 'instance="a"'],
    ['up', '1', '0', 'instance="b"'],
    ['up', '0', '0', 'instance="c"'],
  ],
  QuorateMemberUnreachable: [
    ['etcd_network_active_peers', '1', '0', 'instance="a",Remote="c"'],
    ['etcd_network_active_peers', '0', '0', 'instance="b",Remote="c"'],
    ['etcd_network_active_peers', '1', ENDS, 'instance="c",Remote="a"'],
  ],
  QuorateClusterMissing: [
    ['up', '1', ENDS, 'instance="a"'],
    ['up', ENDS, ENDS, 'instance="b"'],
  ],
  QuorateNoLeader: [['etcd_server_has_leader', '1', '0']],
  QuoratePairUnprotected: [
    ['quorate_witness_state', '1', '0', 'state="protected"'],
    ['quorate_witness_state', '1', '0', 'state="not-a-pair"'],
    ['quorate_witness_state', '0', '1', 'state="unprotected"'],
  ],
  QuorateServingAlone: [['quorate_witness_alone', '0', '1']],
  QuorateFrequentElections: [['etcd_server_leader_changes_seen_total', '9', '0+1']],
  QuorateAlarm: [['etcd_debugging_server_alarms', '0', '1']],
  QuorateMembersDiffer: [
    ['quorate_digest_peers', '2', '1', 'result="equal"'],
    ['quorate_digest_peers', '0', '1', 'result="different"'],
  ],
  QuorateGoMemberDiffers: [['quorate_go_member_differs', '0', '1']],
  QuorateForeignHistory: [['quorate_history_foreign_peers', '0', '1']],
  QuorateQuotaNearlyFull: [
    ['etcd_mvcc_db_total_size_in_use_in_bytes', '80', '95'],
    ['etcd_server_quota_backend_bytes', '100', '100'],
  ],
  QuoratePrefixQuotaNearlyFull: [
    ['quorate_prefix_quota_used', '80', '95', 'prefix="/a/",resource="keys"'],
    ['quorate_prefix_quota_used', '5000', '5000', 'prefix="/a/",resource="bytes"'],
    ['quorate_prefix_quota_limit', '100', '100', 'prefix="/a/",resource="keys"'],
  ],
  QuoratePrefixQuotaExceeded: [['quorate_prefix_quota_exceeded_total', '3', '0+1', 'prefix="/a/"']],
  QuorateDiskNearlyFull: [
    ['quorate_disk_free_bytes', '20', '5'],
    ['quorate_disk_size_bytes', '100', '100'],
  ],
  QuorateMemoryLimitReached: [['quorate_memory_refusals_total', '3', '0+1', 'limit="watches"']],
  QuorateMemberSick: [['quorate_member_sick', '0', '1', 'reason="disk-full"']],
  QuorateSlowDisk: [
    ['etcd_disk_wal_fsync_duration_seconds_bucket', '0+100', '0+90', 'le="0.128"'],
    ['etcd_disk_wal_fsync_duration_seconds_bucket', '0+100', '0+100', 'le="0.512"'],
    ['etcd_disk_wal_fsync_duration_seconds_bucket', '0+100', '0+100', 'le="+Inf"'],
  ],
  QuorateProposalsFailing: [['etcd_server_proposals_failed_total', '0+1', '0+120']],
  QuorateFileDescriptorsLow: [
    ['os_fd_used', '70', '90'],
    ['os_fd_limit', '100', '100'],
  ],
  QuorateCertificateExpiring: [['quorate_tls_certificate_expiry_timestamp_seconds', '1300000', '1100000']],
  QuorateBackupFailing: [['quorate_backup_failures_total', '3', '0+1']],
  QuorateArchiveLagging: [['quorate_archive_lag_seconds', '3', '90']],
  QuorateArchiveNotRestorable: [['quorate_archive_restore_point_age_seconds', '3', '900']],
  QuorateArchiveShared: [['quorate_archive_other_clusters', '0', '1']],
  QuorateAuditRecordsDropped: [['quorate_audit_records_dropped_total', '3', '0+1']],
};

/** A promtool test with a healthy and a faulty cluster, of which only the second may fire. */
function ruleTest(alert: string): object {
  const series = CASES[alert];
  assert.ok(series, `${alert} has no test case`);
  return {
    interval: '1m',
    input_series: series.flatMap(([metric, healthy, faulty, label = '']) =>
      Object.entries({ healthy, faulty }).map(([state, values]) => ({
        series: `${metric}{job="quorate-${state}",${label}}`,
        values: values === ENDS ? ENDS : `${values.includes('+') ? values : `${values}+0`}x20`,
      })),
    ),
    promql_expr_test: [
      {
        expr: `count by (job) (ALERTS{alertname="${alert}",alertstate="firing"})`,
        eval_time: '20m',
        exp_samples: [{ labels: '{job="quorate-faulty"}', value: 1 }],
      },
    ],
  };
}

/** Prometheus was restarted, or has never found a member, so it has no history to compare with. */
const NO_SERIES_TEST = {
  promql_expr_test: [
    {
      expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: '20m',
      exp_samples: [{ labels: '{alertname="QuorateClusterMissing"}', value: 1 }],
    },
  ],
};

/** One member of a pair is down. Only the alerts named may fire. */
function pairTest(survivor: 'holder' | 'peer-is-holder', alerts: readonly string[]): object {
  const isHolder = Number(survivor === 'holder');
  const values = {
    'up{instance="a",': 1,
    'up{instance="b",': 0,
    'etcd_server_has_leader{instance="a",': isHolder,
    'quorate_witness_alone{instance="a",': isHolder,
    [`quorate_witness_state{instance="a",state="${survivor}",`]: 1,
  };
  return {
    interval: '1m',
    input_series: Object.entries(values).map(([start, value]) => ({
      series: `${start}job="quorate"}`,
      values: `${value}+0x20`,
    })),
    promql_expr_test: [
      {
        expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: '20m',
        exp_samples: alerts.map((alert) => ({ labels: `{alertname="Quorate${alert}"}`, value: 1 })),
      },
    ],
  };
}

const PAIR_TESTS = [
  pairTest('holder', ['MemberDown', 'PairUnprotected', 'ServingAlone']),
  pairTest('peer-is-holder', ['MemberDown', 'PairUnprotected', 'MajorityDown', 'NoLeader']),
];

/** What remains of a query without its labels, ranges, operators and function names. */
function metricsOf(query: string): string[] {
  return (
    query.replace(/\{.*?\}|\[.*?\]|\w+ (by|on) \(.*?\)|\b(and|or|unless)\b|\w+\(/g, ' ').match(/[a-z]\w+/g) ??
    []
  );
}

/** Scrapes a member that has a certificate, backups, an archive, a witness, a quota, a peer, an alarm and a v2 key, since some metrics need them. */
async function scrape(): Promise<string> {
  const names = { commonName: 'member', alternativeNames: ['IP:127.0.0.1'] };
  const { cert, key } = new CertificateAuthority('.', 'ca').issue('member', names);
  const args = [
    '--backup-dir=backups',
    '--prefix-quota=/a/=1MiB',
    `--archive-url=file://${resolve('archive')}`,
    `--witness-url=file://${resolve('.')}`,
    `--cert-file=${cert}`,
    `--key-file=${key}`,
    '--listen-metrics-urls=https://127.0.0.1:2381',
  ];
  const member = await (await TestCluster.start({ kinds: ['ours'], args })).leader();
  await member.v2('PUT', '/greeting?value=hello');
  await member.call('cluster/member/add', { peerURLs: ['http://127.0.0.1:2390'], isLearner: true });
  await member.call('maintenance/alarm', {
    action: 'ACTIVATE',
    alarm: 'CORRUPT',
    memberID: (await member.status()).id,
  });
  return whenOk(`${member.clientURL}/metrics`);
}

/** Scrapes a member once it has compared its keys with a Go member's. */
async function scrapeBesideGo(): Promise<string> {
  const { members } = await TestCluster.start({ kinds: ['ours', 'go'] });
  return eventually('a comparison', 90_000, async () => {
    const page = await whenOk(`${members[0]?.clientURL}/metrics`);
    return /^quorate_go_member_differs.*/m.exec(page)?.[0];
  });
}

export const monitoring: Scenario = {
  title: 'deploy/alerts.yaml and dashboard.json',
  programs: ['promtool', 'openssl', 'etcd'],
  async run() {
    const { groups }: { groups: { rules: { alert: string; expr: string }[] }[] } = parse(
      readFileSync(ALERTS, 'utf8'),
    );
    const { panels }: { panels: { targets: { expr: string }[] }[] } = JSON.parse(
      readFileSync(DASHBOARD, 'utf8'),
    );
    const alerts = groups.flatMap(({ rules }) => rules);
    const queries = panels
      .flatMap(({ targets }) => targets)
      .map(({ expr }, at) => ({ record: `query_${at}`, expr: expr.replaceAll('$__rate_interval', '1m') }));

    check("promtool accepts the rules and the dashboard's queries");
    await run('promtool', [
      'check',
      'rules',
      ALERTS,
      writeDocuments('queries.yaml', { groups: [{ name: 'dashboard', rules: queries }] }),
    ]);

    check('each alert fires for a faulty cluster and not for a healthy one');
    const tests = [...alerts.map(({ alert }) => ruleTest(alert)), NO_SERIES_TEST, ...PAIR_TESTS];
    await run('promtool', ['test', 'rules', writeDocuments('tests.yaml', { rule_files: [ALERTS], tests })]);

    check('a member exports every metric that they use');
    const pages = await Promise.all([scrape(), scrapeBesideGo()]);
    const exported = new Set(['up', ...(pages.join('\n').match(/^\w+/gm) ?? [])]);
    for (const { expr } of [...alerts, ...queries]) {
      assert.notDeepEqual(metricsOf(expr), [], expr);
      for (const metric of metricsOf(expr)) assert.ok(exported.has(metric), `${metric} has no sample`);
    }
  },
};
