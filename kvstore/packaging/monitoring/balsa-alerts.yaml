# Prometheus alerts for Balsa. docs/store/monitoring.md describes what to do about each of them.
#
# Scrape each cluster as a job of its own whose name contains "balsa". The alerts of etcd's monitoring mixin also work for Balsa; don't
# load both, because many of them overlap.
groups:
  - name: balsa
    rules:
      - alert: BalsaMemberDown
        expr: up{job=~".*balsa.*"} == 0
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: member {{ $labels.instance }} is down"
          description: "Prometheus hasn't reached the member for three minutes. The cluster tolerates fewer further failures."

      - alert: BalsaQuorumLost
        expr: sum by (job) (up{job=~".*balsa.*"}) < floor(count by (job) (up{job=~".*balsa.*"}) / 2) + 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: a majority of the members is down"
          description: "Only {{ $value }} members are running. The cluster can't accept writes until a majority runs again."

      - alert: BalsaNoLeader
        expr: etcd_server_has_leader{job=~".*balsa.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: member {{ $labels.instance }} has no leader"
          description: "The member can't reach a leader and rejects writes and linearizable reads."

      - alert: BalsaFrequentLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total{job=~".*balsa.*"}[15m]) > 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the leader changes often"
          description: "Member {{ $labels.instance }} has seen {{ $value | humanize }} leader changes in 15 minutes. Each of them interrupts writes."

      - alert: BalsaAlarm
        expr: max by (job, alarm) (balsa_alarm_active{job=~".*balsa.*"}) == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: the alarm {{ $labels.alarm }} is active"
          description: "NOSPACE: the cluster rejects puts. CORRUPT: the members' data differs, and the cluster rejects all writes."

      - alert: BalsaDatabaseAlmostFull
        expr: etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*balsa.*"} / (etcd_server_quota_backend_bytes > 0) > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the database of {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota"
          description: "At 100 %, the cluster rejects puts."

      - alert: BalsaDiskAlmostFull
        expr: balsa_disk_headroom_bytes{job=~".*balsa.*"} < etcd_server_quota_backend_bytes / 4 or balsa_disk_headroom_bytes{job=~".*balsa.*"} < 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the disk of {{ $labels.instance }} is almost full"
          description: "A member with a full disk falls behind. If no majority has room, the cluster rejects puts."

      - alert: BalsaSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*balsa.*"}[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the disk of {{ $labels.instance }} is slow"
          description: "One in a hundred writes to the Raft log takes {{ $value | humanizeDuration }} or longer. Writes of clients wait for the disks."

      - alert: BalsaMemberLags
        expr: max by (job) (etcd_server_proposals_committed_total{job=~".*balsa.*"}) - on (job) group_right etcd_server_proposals_applied_total{job=~".*balsa.*"} > 10000
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: member {{ $labels.instance }} lags"
          description: "The member hasn't applied the last {{ $value | humanize }} log entries. Serializable reads from it return old data."

      - alert: BalsaProposalsFail
        expr: rate(etcd_server_proposals_failed_total{job=~".*balsa.*"}[5m]) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: writes fail on {{ $labels.instance }}"
          description: "{{ $value | humanize }} writes a second fail or have an unknown outcome."

      - alert: BalsaClientsRejected
        expr: sum by (job, instance, reason) (increase(balsa_client_rejections_total{job=~".*balsa.*", reason!="no_space"}[10m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: {{ $labels.instance }} rejects clients ({{ $labels.reason }})"
          description: "The member ended {{ $value | humanize }} connections or calls in ten minutes. Its log names the remedy."

      - alert: BalsaPrefixQuotaAlmostFull
        expr: max by (job, prefix) (balsa_prefix_used_bytes{job=~".*balsa.*"} / balsa_prefix_quota_bytes) > 0.9
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the prefix {{ $labels.prefix }} has almost reached its quota"
          description: "{{ $value | humanizePercentage }} of the quota is in use. Writes that exceed it are rejected."

      - alert: BalsaBackupLags
        expr: max by (job) (balsa_backup_lag_seconds{job=~".*balsa.*"}) > 60 or max by (job) (balsa_backup_failing{job=~".*balsa.*"}) == 1 or max by (job) (balsa_backup_proof_age_seconds{job=~".*balsa.*"}) > 120 or time() - max by (job) (balsa_standby_caught_up_timestamp_seconds{job=~".*balsa.*"} > 0) > 120
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the backup or the standby fails, lags, or has no recent proof"
          description: "Writes continue, but the latest ones may not be restorable. The members' logs and the console say why."

      - alert: BalsaHeapAlmostFull
        expr: jvm_memory_pool_collection_used_bytes{job=~".*balsa.*", pool=~"Tenured Gen|.* Old Gen.*|ZHeap|Shenandoah"} / jvm_memory_pool_max_bytes > 0.85
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the heap of {{ $labels.instance }} is almost full"
          description: "After a garbage collection, {{ $value | humanizePercentage }} of the heap is in use. A member without memory stops."

      # A member refuses connections before its clients hold two thirds of the descriptors.
      - alert: BalsaFewFileDescriptors
        expr: process_open_fds{job=~".*balsa.*"} / process_max_fds > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: "The member refuses connections when only the descriptors for its files and peers remain."
