# Prometheus alert rules. Scrape each cluster as one job whose name starts with "quorate".
groups:
  - name: quorate
    rules:
      - alert: QuorateMemberDown
        expr: up{job=~"quorate.*"} == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          description: Restart or replace the member before another one fails. If it holds the witness's record, restart it and keep its data.

      # A member that holds the witness's record is a quorum by itself.
      - alert: QuorateMajorityDown
        expr: avg by (job) (up{job=~"quorate.*"}) <= 0.5 unless on (job) quorate_witness_alone == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "At least half of the members of {{ $labels.job }} cannot be scraped."
          description: Writes need a majority. Restart the members, or restore a backup if their data is lost.

      # Service discovery drops a deleted or pending pod, so its series end and `up` never becomes 0.
      - alert: QuorateMemberUnreachable
        expr: max by (job, Remote) (etcd_network_active_peers{job=~"quorate.*"}) == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "No member of {{ $labels.job }} is connected to member {{ $labels.Remote }}."
          description: Look for a missing or pending pod. If the member is gone for good, remove it.

      - alert: QuorateClusterMissing
        expr: >-
          (count by (job) (last_over_time(up{job=~"quorate.*"}[1d])) unless count by (job) (up{job=~"quorate.*"}))
          or on () absent(up{job=~"quorate.*"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus finds no member of {{ or $labels.job "any cluster" }}.'
          description: Look for missing or pending pods. If the cluster was retired, silence this alert for a day.

      - alert: QuorateNoLeader
        expr: etcd_server_has_leader{job=~"quorate.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader."
          description: Check that it can reach the peer URLs of a majority. In a pair with a witness, it may be waiting for the holder, which etcdctl doctor names.

      - alert: QuoratePairUnprotected
        expr: max by (job) (quorate_witness_state{job=~"quorate.*", state=~"unprotected|holder|peer-is-holder"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The pair {{ $labels.job }} cannot survive a member failure."
          description: A member is away, or the witness cannot be used. Run etcdctl doctor, which says why.

      - alert: QuorateServingAlone
        expr: quorate_witness_alone{job=~"quorate.*"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} serves alone, so new writes are on one disk."
          description: Bring the other member back. Do not stop or replace this one until the other has caught up.

      - alert: QuorateFrequentElections
        expr: increase(etcd_server_leader_changes_seen_total{job=~"quorate.*"}[15m]) > 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw more than 4 leader changes in 15 minutes."
          description: Look for slow disks, CPU throttling and packet loss.

      - alert: QuorateAlarm
        expr: etcd_debugging_server_alarms{job=~"quorate.*"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Member {{ $labels.server_id }} has the {{ $labels.alarm_type }} alarm."
          description: The cluster refuses writes. For NOSPACE, delete keys or raise the quota. For CORRUPT, read the log of that member.

      - alert: QuorateMembersDiffer
        expr: quorate_digest_peers{job=~"quorate.*", result="different"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} and a peer hold different data."
          description: Run etcdctl doctor, and replace the member that differs if it does not resync.

      - alert: QuorateGoMemberDiffers
        expr: quorate_go_member_differs{job=~"quorate.*"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} and the Go etcd member {{ $labels.member }} hold different keys."
          description: Neither is proven right. Run etcdctl snapshot save --consistency s on each member before you replace one, and run etcdctl doctor.

      - alert: QuorateForeignHistory
        expr: quorate_history_foreign_peers{job=~"quorate.*"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps out a member that has another history."
          description: That member was restored separately or missed a restore. Its log says what to do.

      - alert: QuorateQuotaNearlyFull
        expr: (quorate_quota_backend_used_bytes{job=~"quorate.*"} or etcd_mvcc_db_total_size_in_use_in_bytes{job=~"quorate.*"}) / (etcd_server_quota_backend_bytes > 0) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 90% of its quota."
          description: Delete keys, compact, or raise --quota-backend-bytes.

      - alert: QuoratePrefixQuotaNearlyFull
        expr: max by (job, prefix, resource) (quorate_prefix_quota_used{job=~"quorate.*"} / quorate_prefix_quota_limit) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The prefix {{ $labels.prefix }} uses more than 90% of its quota of {{ $labels.resource }}."
          description: Run etcdctl top --space. Delete keys under the prefix, or raise --prefix-quota on every member.

      - alert: QuoratePrefixQuotaExceeded
        expr: sum by (job, prefix, mode) (increase(quorate_prefix_quota_exceeded_total{job=~"quorate.*"}[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Writes exceed the quota of the prefix {{ $labels.prefix }} (mode {{ $labels.mode }})."
          description: Unless the mode is warn, they fail. Run etcdctl top to find the writer.

      - alert: QuorateDiskNearlyFull
        expr: quorate_disk_free_bytes{job=~"quorate.*"} / quorate_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Less than 10% of the disk of {{ $labels.instance }} is free."
          description: Free space or enlarge the volume. A member with a full disk refuses writes.

      - alert: QuorateMemoryLimitReached
        expr: increase(quorate_memory_refusals_total{job=~"quorate.*"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses clients at its memory limit for {{ $labels.limit }}."
          description: Its log says what was refused. Find the client with etcdctl top, or give the member more memory.

      - alert: QuorateMemberSick
        expr: quorate_member_sick{job=~"quorate.*", reason!="no-leader"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot serve: {{ $labels.reason }}."
          description: Check the member's disk. It recovers by itself once the disk responds and has room. With files-lost, run etcdctl snapshot save --consistency s before you stop it.

      - alert: QuorateSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~"quorate.*"}[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The 99th percentile of WAL fsync on {{ $labels.instance }} exceeds 250 ms."
          description: Move the data directory to a faster or less busy disk.

      - alert: QuorateProposalsFailing
        expr: rate(etcd_server_proposals_failed_total{job=~"quorate.*"}[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than one proposal a second fails on {{ $labels.instance }}."
          description: Look for overload or an unstable leader.

      - alert: QuorateFileDescriptorsLow
        expr: os_fd_used{job=~"quorate.*"} / (os_fd_limit > 0) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 80% of its file descriptors."
          description: Look for a client that leaks connections, or raise the limit.

      - alert: QuorateCertificateExpiring
        expr: quorate_tls_certificate_expiry_timestamp_seconds{job=~"quorate.*"} - time() < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 14 days."
          description: Renew the certificate.

      - alert: QuorateBackupFailing
        expr: increase(quorate_backup_failures_total{job=~"quorate.*"}[2h]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A scheduled backup of {{ $labels.instance }} failed in the last 2 hours."
          description: Check the free space and permissions of --backup-dir.

      - alert: QuorateArchiveLagging
        expr: quorate_archive_lag_seconds{job=~"quorate.*"} > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Writes on {{ $labels.instance }} have not reached the archive for more than a minute."
          description: The member's log says why. Check the storage and the credentials of --archive-url.

      - alert: QuorateArchiveNotRestorable
        expr: quorate_archive_restore_point_age_seconds{job=~"quorate.*"} > 300
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows of no recent point that can be restored from the archive."
          description: The member's log says why. Save a snapshot, then check --archive-url and the bucket's lifecycle rules.

      - alert: QuorateArchiveShared
        expr: quorate_archive_other_clusters{job=~"quorate.*"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Another cluster writes to the archive of {{ $labels.instance }}."
          description: Give each cluster its own --archive-url.

      - alert: QuorateAuditRecordsDropped
        expr: increase(quorate_audit_records_dropped_total{job=~"quorate.*"}[15m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not write audit records."
          description: Check the free space and permissions of the audit log.
