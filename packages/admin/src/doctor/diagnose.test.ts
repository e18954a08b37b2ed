// Thresholds and advice. test/src/etcdctl checks the findings on clusters that have the faults.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toleranceOf } from './condition.ts';
import { diagnose } from './diagnose.ts';
import { describeSoftware, type MemberFacts } from './facts.ts';
import { connection, lacks, member, QUORATE, report, TIMED_OUT } from './testing/members.ts';

const findings = (third: MemberFacts, leader = member('a')) =>
  diagnose({ members: [leader, member('b'), third], nowMs: 0, connection }).map(
    ({ check, members }) => `${check}:${members}`,
  );

test('a member is named if it lags, differs, is cut off or has never started', () => {
  assert.deepEqual(findings(member('c')), []);
  assert.deepEqual(findings(member('c', { etcd_server_proposals_applied_total: 10 })), ['lag:c']);
  assert.deepEqual(findings(member('c', {}, { hash: { scope: '0', value: 2 } })), ['members-differ:c']);
  assert.deepEqual(findings(member('c', { etcd_server_has_leader: 0 })), ['member-cut-off:c']);
  const unstarted = member('c', {}, { url: undefined, metrics: undefined });
  assert.deepEqual(findings(unstarted, member('a', lacks('c'))), ['member-down:c']);
  const lagging = { quorate_archive_lag_seconds: 90, quorate_archive_restore_point_age_seconds: 90 };
  assert.deepEqual(findings(member('c', lagging)), ['archive:c']);
});

const GO = { 'etcd_server_version{server_version="3.7.5"}': 1 };
const OURS = { ...GO, ...QUORATE };

test('a difference from Go members names both sides, and their majority condemns no Quorate member', () => {
  const beside = (third: MemberFacts) => report(member('a', GO), member('b', GO), third);
  const differs = (id: string, value: number) => ({
    ...OURS,
    [`quorate_go_member_differs{member="${id}"}`]: value,
  });
  const alarm = { 'etcd_debugging_server_alarms{alarm_type="CORRUPT",server_id="c"}': 1 };
  assert.deepEqual(beside(member('c', differs('a', 0))), []);
  for (const [third, expected] of [
    [member('c', differs('b', 1)), 'members-differ:c,b'],
    [member('c', differs('f00d', 1)), 'members-differ:c,f00d'],
    [member('c', OURS, { hash: { scope: '0', value: 2 } }), 'members-differ:a,b,c'],
    [member('c', { ...OURS, ...alarm }), 'alarm:c'],
  ] as const) {
    const found = beside(third);
    assert.deepEqual(
      found.map(({ severity, check, members }) => `${severity} ${check}:${members}`),
      [`critical ${expected}`],
    );
    assert.match(
      found[0]!.advice,
      /^Neither side is proven right.*nothing was overwritten.*"If members differ"/,
    );
    assert.doesNotMatch(found[0]!.advice, /replace|resync/);
  }
});

test('the software of a member is told from its metrics', () => {
  const current = { ...OURS, 'quorate_build_info{version="1.2.3"}': 1 };
  assert.deepEqual([member('a', GO), member('b', OURS), member('c', current), {}].map(describeSoftware), [
    'Go etcd 3.7.5',
    'Quorate 0.4 or earlier',
    'Quorate 1.2.3',
    'unknown',
  ]);
});

test('backups are reported if they are old or have never succeeded', () => {
  const backup = (atSeconds: number, failures: number, intervalSeconds = 0) =>
    findings(
      member('c', {
        quorate_backup_last_success_timestamp_seconds: atSeconds,
        quorate_backup_failures_total: failures,
        quorate_backup_interval_seconds: intervalSeconds,
      }),
    );
  assert.deepEqual([backup(-3600, 1), backup(0, 0)], [[], []]);
  assert.deepEqual([backup(-26 * 3600, 0), backup(0, 1)], [['backup:c'], ['backup:c']]);
  assert.deepEqual([backup(-3 * 86_400, 1, 7 * 86_400), backup(-300, 0, 60)], [[], []]);
  assert.deepEqual([backup(-3 * 3600, 0, 3600), backup(-300, 1, 60)], [['backup:c'], ['backup:c']]);
});

test('hashes from either side of a compaction are not compared', () => {
  assert.deepEqual(findings(member('c', {}, { hash: { scope: '7', value: 2 } })), []);
});

test('a member that only the observer cannot reach still counts towards the quorum', () => {
  const leader = member('a', { 'etcd_network_active_peers{Remote="c"}': 1 });
  assert.deepEqual(findings(member('c', {}, { metrics: undefined }), leader), ['member-unreachable:c']);
});

test('the advice for lost members fits the cluster, and its command changes nothing', () => {
  const advice = (values: Record<string, number>, downCount: number): string => {
    const peers = { ...values, ...lacks('c'), ...(downCount > 1 && lacks('b')) };
    const members = ['a', 'b', 'c'].map((name, at) =>
      member(name, peers, at >= 3 - downCount ? { metrics: undefined } : {}),
    );
    const [finding, ...others] = report(...members);
    assert.deepEqual([finding?.command, others], ['etcdctl --endpoints http://a doctor', []]);
    return finding?.advice ?? '';
  };
  const healing = { ...QUORATE, 'quorate_settings_info{self_heal="on"}': 1 };
  assert.match(advice(QUORATE, 1), /add --self-heal.* etcdctl --endpoints http:\/\/a member remove c$/);
  assert.match(advice(QUORATE, 2), /etcdutl recover.*--self-heal/);
  assert.match(advice({}, 2), /--force-new-cluster/);
  assert.doesNotMatch(advice({}, 1), /--self-heal/);
  // The flags of a member that is down are unknown, whatever those of the others are.
  assert.match(advice(healing, 1), /empty one and --self-heal, and it rejoins by itself/);
  assert.match(advice(healing, 2), /the others with --self-heal/);
});

test('a member counts only if it works, and its fault is told from the others', () => {
  const judge = (third: MemberFacts, leaderValues: Record<string, number> = {}): string => {
    const members = [member('a', leaderValues), member('b'), third];
    const { detail } = toleranceOf({ members, nowMs: 0, connection });
    return `${report(...members).map(({ check }) => check)} ${detail[0]}`;
  };
  const silent = (facts: Partial<MemberFacts>) => member('c', {}, { metrics: undefined, ...facts });
  const sick = (reason: string) => member('c', { [`quorate_member_sick{reason="${reason}"}`]: 1 });
  assert.equal(judge(silent({}), lacks('c')), 'member-down 2');
  assert.equal(judge(silent({ peerPort: 'responds' }), lacks('c')), 'member-waiting 2');
  assert.equal(judge(silent({ waiting: { state: 'halted', reason: 'why' } })), 'member-waiting 2');
  assert.equal(judge(silent({ clientPort: 'silent' })), 'member-hung 2');
  assert.equal(judge(silent({ clientPort: 'silent', peerPort: 'responds' })), 'connection-limit 3');
  assert.equal(judge(silent({ clientPort: 'closes' })), 'connection-limit 3');
  assert.equal(judge(member('c', { process_max_fds: 1024, process_open_fds: 900 })), 'connection-limit 3');
  assert.equal(judge(member('c', { quorate_client_probe_connections: 1 })), 'connection-limit 3');
  assert.equal(judge(member('c', {}, TIMED_OUT)), 'member-stalled 2');
  assert.equal(judge(member('c', {}, TIMED_OUT), lacks('c')), 'member-cut-off 2');
  assert.equal(judge(sick('disk-stalled')), 'member-stalled 2');
  assert.equal(judge(sick('files-lost')), 'member-files 2');
  assert.equal(judge(sick('disk-full')), 'disk-space 2');
  assert.equal(judge(member('c', lacks('b'))), 'peer-link 3');
  const busy = { earlierMetrics: member('c').metrics, intervalSeconds: 1 };
  assert.equal(
    judge(member('c', { grpc_server_started_total: 5000 }, { ...busy, read: { ms: 900 } })),
    'overload 3',
  );
  assert.equal(judge(member('c', { grpc_server_started_total: 5000 }, { ...busy, read: { ms: 9 } })), ' 3');
});

test('members with a full disk that serve reads are up, and no reason for a recovery', () => {
  const full = { ...QUORATE, 'quorate_member_sick{reason="disk-full"}': 1 };
  const summary = (...members: MemberFacts[]): string => {
    const { tone, title, detail } = toleranceOf({ members, nowMs: 0, connection });
    return `${tone}: ${title}. ${detail}`;
  };
  const refuses = 'bad: The cluster serves reads, but too few members have disk space for writes.';
  assert.equal(summary(member('a', full)), `${refuses} 1 of 1 voting member is up, and a quorum needs 1.`);
  assert.match(summary(member('a', full, TIMED_OUT)), /serves no reads/);

  const members = [
    member('a', { ...QUORATE, ...lacks('c') }),
    member('b', { ...full, ...lacks('c') }),
    member('c', {}, { metrics: undefined }),
  ];
  assert.equal(summary(...members), `${refuses} 2 of 3 voting members are up, and a quorum needs 2.`);
  assert.deepEqual(
    report(...members).map(({ check }) => check),
    ['member-down', 'disk-space'],
  );
});

test('a stalled leader is the one finding, although reads fail everywhere', () => {
  const found = report(...['a', 'b', 'c'].map((name) => member(name, {}, TIMED_OUT)));
  assert.deepEqual(
    found.map(({ check, members }) => `${check}:${members}`),
    ['member-stalled:a'],
  );
});

test('one cause on several members is one finding, and the worst comes first', () => {
  const cramped = { quorate_disk_free_bytes: 5, quorate_disk_size_bytes: 100, ...lacks('c') };
  const found = report(member('a', cramped), member('b', cramped), member('c', {}, { metrics: undefined }));
  assert.deepEqual(
    found.map(({ check, members }) => `${check}:${members}`),
    ['member-down:c', 'disk-space:a,b'],
  );
  assert.deepEqual(report(member('a', { quorate_disk_free_bytes: 5e10, quorate_disk_size_bytes: 1e12 })), []);
});

test('slow syncs count only if they are recent', () => {
  const checks = (values: Record<string, number>): string => {
    const name = 'etcd_disk_wal_fsync_duration_seconds';
    const past = {
      [`${name}_bucket{le="0.1"}`]: 0,
      [`${name}_bucket{le="+Inf"}`]: 99,
      [`${name}_count`]: 99,
    };
    return report(member('a', { ...past, ...values }))
      .map(({ check }) => check)
      .join();
  };
  const median = 'quorate_disk_wal_fsync_recent_seconds{quantile="0.5"}';
  assert.deepEqual(
    [
      { process_start_time_seconds: -60 },
      { process_start_time_seconds: -3600 },
      { [median]: 0 },
      { [median]: 0.1 },
    ].map(checks),
    ['slow-disk', '', '', 'slow-disk'],
  );
});

test('a member that compacts by itself is not told to', () => {
  const advice = (values: Record<string, number>, ...commandLine: string[]) => {
    const history = { etcd_debugging_mvcc_current_revision: 20_000, etcd_debugging_mvcc_compact_revision: 0 };
    return report(member('a', { ...history, ...values }, { commandLine }))
      .map(({ advice }) => advice)
      .join();
  };
  assert.equal(advice({ 'quorate_settings_info{auto_compaction="space"}': 1 }), '');
  assert.equal(advice({}, 'etcd', '--auto-compaction-retention', '24h'), '');
  assert.match(advice({}, 'etcd', '--auto-compaction-retention=0'), /--auto-compaction-retention=1h/);
  assert.match(advice(QUORATE), /unless they have --auto-compaction-mode=space/);
});

test('endpoints of two clusters get no advice that changes either', () => {
  const full = { 'etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="b"}': 1 };
  const found = report(member('a'), member('b', full, { isForeign: true }));
  assert.deepEqual(
    found.map(({ check }) => check),
    ['different-clusters'],
  );
});

test('members that only a peer knows count by their connections, and may be learners', () => {
  const checks = (values: Record<string, number>, ...names: string[]) => {
    const peers = names.map((name) =>
      member(name, {}, { isUnlisted: true, url: undefined, metrics: undefined }),
    );
    return diagnose({
      members: [member('a', { ...lacks('b'), ...lacks('c'), ...values }), ...peers],
      nowMs: 0,
      connection,
    }).map(({ check }) => check);
  };
  const [b, c] = ['b', 'c'].map((id) => ({ [`etcd_network_active_peers{Remote="${id}"}`]: 1 }));
  assert.deepEqual(checks({ ...b, ...c }, 'b', 'c'), []);
  assert.deepEqual(checks({ ...b }, 'b', 'c'), ['member-down']);
  assert.deepEqual(checks({}, 'b'), ['member-down']);
  assert.deepEqual(checks({ etcd_server_has_leader: 0 }, 'b'), ['quorum']);
});

test('a failed TLS handshake is not taken for a member that is down, and a total outage is critical', () => {
  const verdict = (error: string) =>
    diagnose({ members: [member('a', {}, { id: '', metrics: undefined, error })], nowMs: 0, connection }).map(
      ({ check, severity }) => `${check} ${severity}`,
    );
  assert.deepEqual(verdict('remote error: tls: certificate required'), ['tls critical']);
  assert.deepEqual(verdict('tls: failed to verify certificate: x509: expired'), ['tls critical']);
  assert.deepEqual(verdict('connection refused'), ['member-down critical']);
});

test('a suggested compaction discards history, and is never one that would fail', () => {
  const commands = (revision: number, compacted: number, alarm = 0, inUse = 100) => {
    const full = member('a', {
      etcd_debugging_mvcc_current_revision: revision,
      etcd_debugging_mvcc_compact_revision: compacted,
      etcd_server_quota_backend_bytes: 100,
      etcd_mvcc_db_total_size_in_bytes: 100,
      etcd_mvcc_db_total_size_in_use_in_bytes: inUse,
      'etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="a"}': alarm,
    });
    return report(full).map(({ command }) => command.replace(/etcdctl --endpoints \S+ (--\S+ \S+ )?/g, ''));
  };
  assert.deepEqual(commands(301, 0, 1), ['compaction --physical 301 && defrag && alarm disarm']);
  assert.deepEqual(commands(301, 0, 1, 75), ['compaction --physical 301 && defrag && alarm disarm']);
  assert.deepEqual(commands(301, 200, 1, 75), ['defrag && alarm disarm']);
  assert.deepEqual(commands(301, 0), ['compaction --physical 151 && defrag']);
  assert.deepEqual(commands(5100, 5000), ['compaction --physical 5050 && defrag']);
  assert.deepEqual(commands(9000, 5000), ['compaction --physical 8000 && defrag']);
  assert.deepEqual(commands(5000, 5000, 1), ['endpoint status']);
});

test('no compaction is suggested if a scan shows that it would free next to nothing', () => {
  const command = (historyBytes: number): string => {
    const full = member('a', {
      ...QUORATE,
      etcd_debugging_mvcc_current_revision: 301,
      etcd_server_quota_backend_bytes: 1000,
      etcd_mvcc_db_total_size_in_use_in_bytes: 900,
      quorate_quota_backend_used_bytes: 900,
    });
    const total = { name: 'total', keys: 1, revisions: 2, liveBytes: 900 - historyBytes, historyBytes };
    const space = { revision: 301, total, prefixes: [], quotas: [] };
    return diagnose({ members: [full], nowMs: 0, connection, space })[0]?.command ?? '';
  };
  assert.match(command(1), /top --space$/);
  assert.match(command(90), /compaction/);
});

test('a prefix that shows only as a number comes with the way to its name', () => {
  const advice = (prefix: string): string | undefined => {
    const labels = `{prefix="${prefix}",resource="keys"}`;
    const usage = { [`quorate_prefix_quota_limit${labels}`]: 5, [`quorate_prefix_quota_used${labels}`]: 5 };
    return report(member('a', { ...QUORATE, ...usage }))[0]?.advice;
  };
  assert.match(advice('#1') ?? '', /numbered.* in that order\.$/);
  assert.match(advice('/a/') ?? '', /on every member\.$/);
});

test('advice about a full store names a Quorate member to scan, because a proxy refuses --cluster', () => {
  const advice = (...others: MemberFacts[]): string[] => {
    const full = member('a', {
      etcd_server_quota_backend_bytes: 100,
      etcd_mvcc_db_total_size_in_bytes: 100,
      'etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="a"}': 1,
      etcd_mvcc_db_total_size_in_use_in_bytes: 100,
    });
    return diagnose({ members: [full, ...others], nowMs: 0, connection }).flatMap(
      ({ command }) => /etcdctl .*top.*/.exec(command) ?? [],
    );
  };
  const quorate = member('b', { 'etcd_server_go_version{server_go_version="node20"}': 1 });
  const command = 'etcdctl --endpoints http://b top --space';
  assert.deepEqual(advice(quorate), [command]);
  assert.deepEqual(advice(member('b')), []);
});

test("the members' own comparisons of data and history are reported", () => {
  const digests = (equal: number, different: number) => ({
    'quorate_digest_peers{result="equal"}': equal,
    'quorate_digest_peers{result="different"}': different,
  });
  const leader = member('a', digests(1, 1));
  assert.deepEqual(findings(member('c', digests(2, 0))), []);
  assert.deepEqual(findings(member('c', digests(0, 2)), leader), ['members-differ:c']);
  const hash = { scope: '0', value: 2 };
  assert.deepEqual(findings(member('c', digests(0, 2), { hash }), leader), ['members-differ:c']);
  assert.deepEqual(findings(member('c', { quorate_history_foreign_peers: 1 })), ['foreign-history:c']);
});

test('leases and the heap are reported before a member refuses anything', () => {
  const limits = { ...QUORATE, quorate_leases_limit: 100, quorate_heap_limit_bytes: 100 };
  const judge = (values: Record<string, number>) =>
    report(member('a'), member('b'), member('c', { ...limits, ...values })).map(
      ({ check, severity }) => `${check} ${severity}`,
    );
  assert.deepEqual(judge({ quorate_leases: 49, quorate_heap_used_bytes: 84 }), []);
  assert.deepEqual(judge({ quorate_leases: 50, quorate_heap_used_bytes: 85 }), [
    'leases warning',
    'heap warning',
  ]);
  assert.deepEqual(judge({ quorate_leases: 100 }), ['leases critical']);
});

test('a lasting wait is shown with its reason, and with names for IDs', () => {
  const wait = 'quorate_postponed_seconds{action="leadership transfer",reason="member c does not respond"}';
  const [finding] = report(member('a', { [wait]: 45 }), member('b'), member('c', {}, { name: 'third' }));
  assert.match(
    finding?.problem ?? '',
    /^The leadership transfer of a has waited for 45.*: member third does not/,
  );
});

test('a full store gets the mildest step that can work, and only settings that can be made', () => {
  const full = {
    ...QUORATE,
    etcd_server_quota_backend_bytes: 1e8,
    etcd_mvcc_db_total_size_in_use_in_bytes: 1e8,
    quorate_quota_backend_used_bytes: 1e8,
    'etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="a"}': 1,
  };
  const total = { name: '/a/', keys: 9, revisions: 9, liveBytes: 9e7, historyBytes: 0 };
  const space = { revision: 1, total, prefixes: [total], quotas: [] };
  const step = (values: Record<string, number>, ...others: MemberFacts[]): string => {
    const [finding] = diagnose({
      members: [member('a', { ...full, ...values }), ...others],
      nowMs: 0,
      connection,
      space,
    });
    return `${finding?.advice} $ ${finding?.command}`;
  };
  const [loose, cramped] = [{ quorate_defrag_may_merge_pages: 1 }, { quorate_disk_free_bytes: 5e7 }];
  assert.match(
    step(loose, member('b', QUORATE, { isLearner: true })),
    /^Defrag.*\$ [^,]* defrag && .* disarm$/,
  );
  assert.match(
    step({ ...loose, ...cramped }),
    /does not fit on the disk of a \(62 MiB are missing\).* doctor$/,
  );
  assert.match(
    step({ etcd_mvcc_db_total_size_in_use_in_bytes: 9e7, quorate_quota_backend_used_bytes: 9e7 }),
    /below its quota.* disarm$/,
  );
  assert.match(step({}), /delete keys.*, or raise --quota-backend-bytes.*--prefix-quota/);
  assert.match(step(cramped), /add disk space and then raise/);
  assert.doesNotMatch(step({}, member('b', GO)), /--prefix-quota/);
});

test('a full disk gets back what its store does not need', () => {
  const command = (inUse: number, historyBytes: number): string => {
    const full = member('a', {
      ...QUORATE,
      'quorate_member_sick{reason="disk-full"}': 1,
      quorate_disk_free_bytes: 1e7,
      etcd_debugging_mvcc_current_revision: 20_000,
      etcd_debugging_mvcc_compact_revision: 0,
      etcd_mvcc_db_total_size_in_bytes: 1e8,
      etcd_mvcc_db_total_size_in_use_in_bytes: inUse,
    });
    const total = { name: 'total', keys: 1, revisions: 2, liveBytes: inUse - historyBytes, historyBytes };
    const space = { revision: 1, total, prefixes: [], quotas: [] };
    return diagnose({ members: [full], nowMs: 0, connection, space })
      .map(({ command }) => command.split(' ').at(-1))
      .join();
  };
  assert.deepEqual(
    [command(1e6, 0), command(1e8, 9e7), command(5e7, 0)],
    ['defrag,19000', '20000', 'doctor,19000'],
  );
});

test('beside v3 authentication, an open v2 port gets no command that would be refused', () => {
  const command = (...kinds: ('v2' | 'v3')[]): string =>
    report(member('a', {}, { openPorts: kinds.map((kind) => ({ kind, url: 'http://a:2379' })) })).find(
      ({ check }) => check === 'open-v2-port',
    )?.command ?? '';
  assert.match(command('v2', 'v3'), /user add root$/);
  assert.match(command('v2'), /doctor$/);
});

test('a disk that is short of space comes with the amount to free, rounded up', () => {
  const problem = (values: Record<string, number>): string => {
    const disk = { quorate_disk_free_bytes: 30 * 2 ** 20, quorate_disk_size_bytes: 400 * 2 ** 20 };
    return report(member('a', { ...disk, ...values }))[0]?.problem ?? '';
  };
  const full = { 'quorate_member_sick{reason="disk-full"}': 1 };
  const missing = (directory: string): string =>
    problem({ ...full, [`quorate_disk_missing_bytes{directory="${directory}"}`]: 20 * 2 ** 20 + 1 });
  assert.match(problem({}), /nearly full.* Free at least 10 MiB\.$/);
  assert.match(missing('data'), /accepts writes again once 21 MiB more are free\.$/);
  assert.match(missing('wal'), /21 MiB more are free in its --wal-dir\.$/);
  assert.match(problem(full), /the store takes 0 B\.$/);
});

test('a one-way partition is no reason to move leadership', () => {
  const [finding] = report(member('a', lacks('c')), member('b'), member('c', {}, TIMED_OUT));
  assert.match(`${finding?.problem} ${finding?.command}`, /cut off.*one-way partition.* member list$/);
});
