# Alert rules for Prometheus. docs/operating/monitoring.md says what to do about each.
# The runbooks are the manual as the package installs it; point them to your own copy.
# The rules are for every job with "etcd" in its name. Each job is one cluster.
groups:
  - name: etcd
    rules:
      - alert: EtcdNoMetrics
        expr: absent(etcd_server_has_leader{job=~".*etcd.*"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "no job with etcd in its name gives metrics of a member, so other alerts cannot fire"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/monitoring.md#prometheus
      - alert: EtcdMemberDown
        expr: up{job=~".*etcd.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gives no metrics"
          runbook_url:
            file:///usr/share/doc/swift-etcd/docs/operating/troubleshooting.md#the-member-does-not-start
      - alert: EtcdNoMajority
        expr: sum by (job) (up{job=~".*etcd.*"}) <= count by (job) (up{job=~".*etcd.*"}) / 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "only {{ $value }} members are there, which is no majority"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/members.md#go-on-without-a-majority
      - alert: EtcdNoLeader
        expr: max by (job) (etcd_server_has_leader{job=~".*etcd.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "no member of {{ $labels.job }} knows a leader, so it takes no writes"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/troubleshooting.md#requests-fail
      - alert: EtcdCutOff
        expr: >
          etcd_server_has_leader{job=~".*etcd.*"} == 0
          and on (job) etcd_server_has_leader{job=~".*etcd.*"} == 1
          unless etcd_server_is_healing{job=~".*etcd.*"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is cut off from the leader; the other members go on"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/sick-member.md#failover
      - alert: EtcdDiskHangs
        expr: etcd_disk_wal_stalled{job=~".*etcd.*"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its WAL, and counts for no majority"
          runbook_url:
            file:///usr/share/doc/swift-etcd/docs/operating/sick-member.md#its-disk-is-slow-or-hangs
      - alert: EtcdSnapshotsFail
        expr: etcd_disk_snapshot_failing{job=~".*etcd.*"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write a snapshot"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/sizing.md#disk
      - alert: EtcdSendsClientsOn
        expr: etcd_server_sends_clients_on{job=~".*etcd.*", reason!="cut_off"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sends its clients to other members: {{ $labels.reason }}"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/sick-member.md#failover
      # A restart explains two changes: the leader hands over, and the member counts the first it sees.
      - alert: EtcdLeaderChanges
        expr: >
          round(max by (job) (increase(etcd_server_leader_changes_seen_total{job=~".*etcd.*"}[15m])))
          - 2 * sum by (job) (changes(process_start_time_seconds{job=~".*etcd.*"}[15m])) > 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} had {{ $value }} new leaders in 15 minutes, besides restarts"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/troubleshooting.md#the-cluster-is-slow
      - alert: EtcdRestarts
        expr: changes(process_start_time_seconds{job=~".*etcd.*"}[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has started {{ $value }} times in 15 minutes"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/troubleshooting.md#the-member-crashes
      - alert: EtcdAlarm
        expr: max by (job, server_id, alarm_type) (etcd_debugging_server_alarms{job=~".*etcd.*"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "member {{ $labels.server_id }} has raised the alarm {{ $labels.alarm_type }}"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/monitoring.md#prometheus
      - alert: EtcdMembersDiffer
        expr: max by (job, server_id) (etcd_server_member_to_replace{job=~".*etcd.*"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "member {{ $labels.server_id }} has to be replaced; etcdctl doctor says how"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/troubleshooting.md#members-differ
      - alert: EtcdHealing
        expr: etcd_server_is_healing{job=~".*etcd.*"} == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost data, and has not healed in 10 minutes"
          runbook_url:
            file:///usr/share/doc/swift-etcd/docs/operating/troubleshooting.md#a-member-has-lost-data
      - alert: EtcdDamage
        expr: >
          etcd_disk_broken_copies{job=~".*etcd.*"} > 0
          or etcd_disk_broken_snapshots{job=~".*etcd.*"} > 0
          or increase(etcd_disk_scrub_damages_total{job=~".*etcd.*"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found damage on its disk"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/troubleshooting.md#something-is-damaged
      - alert: EtcdDataLost
        expr: >
          etcd_disk_damaged_records{job=~".*etcd.*"} > 0
          or etcd_server_has_lost_writes{job=~".*etcd.*"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost data for good; etcdctl doctor says which"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/monitoring.md#prometheus
      - alert: EtcdTwoClusters
        expr: max without (peers) (etcd_server_foreign_peers{job=~".*etcd.*"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has peers that serve another cluster; etcdctl doctor says which"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/troubleshooting.md#two-clusters
      - alert: EtcdArchive
        expr: etcd_archive_failing{job=~".*etcd.*"} == 1 or etcd_archive_lag_seconds{job=~".*etcd.*"} > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not keep its archive up to date"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/archive.md#when-the-archive-fails
      - alert: EtcdArchiveBacklog
        expr: etcd_archive_backlog_ratio{job=~".*etcd.*"} > 0.5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "the archive of {{ $labels.instance }} is so far behind that it will soon have a gap"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/archive.md#when-the-archive-fails
      - alert: EtcdArchiveCopy
        expr: >
          time() - (etcd_archive_copied_timestamp_seconds{job=~".*etcd.*"} > 0) > 600
          or etcd_debugging_mvcc_current_revision offset 10m
          - (etcd_archive_copied_revision{job=~".*etcd.*"} > 0) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the copy of the archive of {{ $labels.instance }} is missing or 20 minutes behind"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/offsite.md#when-the-copy-fails
      # The second part is for backups that came every hour or two.
      - alert: EtcdBackup
        expr: >
          time() - max by (job) (etcd_server_last_backup_timestamp_seconds{job=~".*etcd.*"} > 0) > 26 * 3600
          or time() - max by (job) (etcd_server_last_backup_timestamp_seconds{job=~".*etcd.*"} > 0) > 9000
          and max by (job) (changes(etcd_server_last_backup_timestamp_seconds[2d])) > 18
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the backups of {{ $labels.job }} have stopped"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/backup.md#back-up-every-hour
      - alert: EtcdSpace
        expr: >
          etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd.*"}
          > 0.8 * etcd_server_quota_backend_bytes{job=~".*etcd.*"}
          and etcd_server_quota_backend_bytes{job=~".*etcd.*"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 80 % of its quota"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/space.md
      - alert: EtcdSlowLog
        expr: >
          histogram_quantile(0.99,
          rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} syncs its WAL in {{ humanizeDuration $value }}"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/troubleshooting.md#the-cluster-is-slow
      - alert: EtcdSlowDatabase
        expr: >
          histogram_quantile(0.99,
          rate(etcd_disk_backend_commit_duration_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} commits its database in {{ humanizeDuration $value }}"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/troubleshooting.md#the-cluster-is-slow
      - alert: EtcdSlowNetwork
        expr: >
          histogram_quantile(0.99,
          rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} needs {{ humanizeDuration $value }} to member {{ $labels.To }} and back
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/monitoring.md#prometheus
      - alert: EtcdFailedProposals
        expr: increase(etcd_server_proposals_failed_total{job=~".*etcd.*"}[15m]) > 5
        labels: {severity: warning}
        annotations:
          summary: '{{ printf "%.0f" $value }} writes failed at {{ $labels.instance }} in 15 minutes'
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/troubleshooting.md#requests-fail
      - alert: EtcdFiles
        expr: process_open_fds{job=~".*etcd.*"} > 0.8 * process_max_fds{job=~".*etcd.*"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} files and connections open"
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/monitoring.md#prometheus
      - alert: EtcdCertificate
        expr: etcd_server_certificate_expiry_days{job=~".*etcd.*"} < 30
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.file }} of {{ $labels.instance }} ends in {{ printf "%.0f" $value }} days
          runbook_url: file:///usr/share/doc/swift-etcd/docs/operating/tls.md#renew-certificates
