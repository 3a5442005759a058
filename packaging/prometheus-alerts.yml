# Alert rules for Prometheus. They expect all nodes of a cluster in one scrape job.
# The manual's page alerts.md says what to do about each.
groups:
  - name: "Quorate: nodes and ranges"
    rules:
      - alert: QuorateClusterUnavailable
        expr: max by (job) (quorate_healthy) == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "No node of {{ $labels.job }} serves clients"}
      - alert: QuorateRangesUnavailable
        expr: max by (job) (quorate_ranges_without_quorum and quorate_healthy == 1) > 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Some data of {{ $labels.job }} is unavailable"}
      - alert: QuorateNodeDown
        expr: max by (job) ((quorate_nodes - quorate_nodes_live) and quorate_healthy == 1) > 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $value }} nodes of {{ $labels.job }} are down or cut off"}
      - alert: QuorateNodeNotScraped
        expr: up == 0 and on (job, instance) last_over_time(quorate_build_info[1d])
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not answer Prometheus"}
      - alert: QuorateNodeNotServing
        expr: quorate_healthy == 0 and on (job) max by (job) (quorate_healthy) == 1
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} runs but does not serve clients"}
      - alert: QuorateRangesUnderReplicated
        expr: sum by (job) (quorate_ranges_under_replicated) > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $value }} ranges of {{ $labels.job }} have too few replicas"}
      - alert: QuorateNodeRestarting
        expr: resets(quorate_uptime_seconds[30m]) > 2
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} keeps restarting"}
      - alert: QuorateNodeDrained
        expr: quorate_draining == 1 and quorate_clock_trusted == 1
        for: 30m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has been drained for half an hour"}
      - alert: QuorateMixedReleases
        expr: count by (job) (count by (job, release) (quorate_build_info)) > 1
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.job }} has run several releases for a day"}
      - alert: QuorateInternalError
        expr: increase(quorate_defects_total[15m]) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} had an internal error"}
      - alert: QuorateCommitLost
        expr: increase(quorate_txn_commit_lost_total[1h]) > 0
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has found an acknowledged commit aborted"}
  - name: "Quorate: network and clocks"
    rules:
      - alert: QuorateLinkDown
        expr: quorate_peers_silent > 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} cannot talk to a node that is up"}
      - alert: QuorateLinkLossy
        expr: rate(quorate_peer_probes_lost_total[5m]) / rate(quorate_peer_probes_total[5m]) > 0.1 unless max_over_time(quorate_peers_silent[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} loses messages to other nodes"}
      - alert: QuorateLinkSlow
        expr: min_over_time(quorate_peer_round_trip_microseconds[1m]) > 500000
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has round trips of over 500 ms"}
      - alert: QuorateClockDrifting
        expr: quorate_clock_offset_microseconds > quorate_clock_offset_limit_microseconds / 2 and quorate_clock_trusted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The clock of {{ $labels.instance }} is drifting"}
      - alert: QuorateClockWrong
        expr: quorate_clock_trusted == 0 and quorate_draining == 1
        for: 15s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} does not serve because its clock is wrong"}
  - name: "Quorate: disks, memory and certificates"
    rules:
      - alert: QuorateDiskFilling
        expr: quorate_disk_free_bytes / quorate_disk_size_bytes < 0.15
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.instance }} is over 85 % full"}
      - alert: QuorateDiskFull
        expr: quorate_store_space > 0 or increase(quorate_checkpoint_failures_total[5m]) > 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} is out of disk space"}
      - alert: QuorateDiskSlow
        expr: rate(quorate_log_slow_syncs_total[5m]) / rate(quorate_log_syncs_total[5m]) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.instance }} is slow"}
      - alert: QuorateReplicaDamaged
        expr: quorate_replicas_damaged > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has damaged replicas"}
      - alert: QuorateNodeStalling
        expr: rate(quorate_pause_milliseconds_total[5m]) > 100
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is stalled for over a tenth of the time"}
      - alert: QuorateMemoryHigh
        expr: quorate_memory_bytes / quorate_memory_limit_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} uses over 90 % of its memory"}
      - alert: QuorateCertificateExpiring
        expr: quorate_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within 30 days"}
  - name: "Quorate: backups, jobs and replication"
    rules:
      - alert: QuorateBackupMissing
        expr: max by (job) (quorate_backup_recovery_point_age_seconds) == 0
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.job }} has no backup"}
      - alert: QuorateBackupLate
        expr: min by (job, folder) (quorate_backup_destination_age_seconds{continuous="false"}) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The newest backup in folder {{ $labels.folder }} is over a day old"}
      - alert: QuorateContinuousBackupBehind
        expr: min by (job, folder) (quorate_backup_destination_age_seconds{continuous="true"}) > 120
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The continuous backup into folder {{ $labels.folder }} is behind"}
      - alert: QuorateBackupFailed
        expr: sum by (job) (increase(quorate_backup_failures_total[1h]) + increase(quorate_backup_check_failures_total[1h])) > 0
        labels: {severity: critical}
        annotations: {summary: "A backup of {{ $labels.job }} has failed, has a gap or is damaged"}
      - alert: QuorateJobRetrying
        expr: max by (job) (quorate_jobs{state="retrying"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A job of {{ $labels.job }} keeps failing"}
      - alert: QuorateJobPaused
        expr: max by (job) (quorate_jobs{state="paused"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "A job of {{ $labels.job }} has been paused for an hour"}
      - alert: QuorateSlotBehind
        expr: max by (job) (quorate_replication_slot_lag_seconds) > 900
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A replication slot of {{ $labels.job }} is 15 minutes behind"}
      - alert: QuorateSlotLost
        expr: max by (job) (quorate_replication_slots_lost) > 0
        labels: {severity: critical}
        annotations: {summary: "A replication slot of {{ $labels.job }} is lost"}
      - alert: QuorateSubscriptionBehind
        expr: max by (job) (quorate_subscription_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A subscription of {{ $labels.job }} is five minutes behind"}
      - alert: QuorateSubscriptionFailing
        expr: sum by (job) (increase(quorate_subscription_errors_total[15m])) > 0
        labels: {severity: warning}
        annotations: {summary: "A subscription of {{ $labels.job }} has met an error"}
