# Alert rules for pg_leader.  They need the job name and the label "cluster" of prometheus.yml.
# The annotation "manual" names the page that says what to do.
groups:
  - name: pg_leader
    rules:
      # "up" is there even if no node answers.  Only nodes with failover have the first series.
      - alert: PgLeaderNoPrimary
        expr: |
          count by (cluster) (up{job="pg_leader"})
          unless sum by (cluster) (pg_leader_takes_writes or pg_leader_is_leader) > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: 'Cluster {{ $labels.cluster }} has no primary'
          manual: docs/guide/troubleshooting.md#there-is-no-primary

      # The nodes are scraped at different moments, so a switchover can look like this for one interval.
      - alert: PgLeaderTwoPrimaries
        expr: sum by (cluster) (pg_leader_takes_writes) > 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} servers of cluster {{ $labels.cluster }} accept writes'
          manual: docs/guide/troubleshooting.md#a-node-has-commits-that-the-primary-lacks

      # More than one node has accepted writes lately.  No counter would do, as a former primary restarts.
      - alert: PgLeaderPrimaryChanged
        expr: count by (cluster) (max by (cluster, instance) (max_over_time(pg_leader_takes_writes[10m])) == 1) > 1
        labels:
          severity: info
        annotations:
          summary: 'The primary of cluster {{ $labels.cluster }} has changed: see pg_leaderctl history'
          manual: docs/guide/monitoring.md#why-the-primary-changed

      # Each failover is over too soon for the other rules.  The nodes keep restarting, and miss scrapes.
      - alert: PgLeaderCrashLoop
        expr: count by (cluster) (max_over_time(pg_leader_findings{code="crash_loop"}[5m]) > 0)
        labels:
          severity: warning
        annotations:
          summary: 'The primary of cluster {{ $labels.cluster }} fails again and again: see pg_leaderctl history'
          manual: docs/guide/troubleshooting.md#the-primary-crashes-again-and-again

      - alert: PgLeaderNodeDown
        expr: up{job="pg_leader"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          manual: docs/guide/troubleshooting.md#a-server-does-not-start

      # By cluster, so that a change of the primary does not restart the wait.
      - alert: PgLeaderRedundancyLost
        expr: |
          count by (cluster) (
            pg_leader_ready_standbys < pg_leader_needed_standbys
            or pg_leader_copies < pg_leader_wanted_copies and pg_leader_is_leader == 1)
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster }} might not survive the loss of its primary'
          manual: docs/guide/troubleshooting.md#find-the-cause

      - alert: PgLeaderReplayLag
        expr: pg_leader_replay_lag_bytes > 256 * 1024 * 1024
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has yet to replay {{ $value | humanize1024 }}B of WAL'
          manual: docs/guide/monitoring.md#the-time-of-a-failover

      # Five seconds more than pg_leader.max_replay_lag allows.  That is 0 while it is off.
      - alert: PgLeaderFailoverSlow
        expr: |
          max by (cluster) (pg_leader_failover_estimate_seconds{fault="crash"}
            > ignoring (fault) pg_leader_max_replay_lag_seconds + 5)
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'A failover of cluster {{ $labels.cluster }} would take {{ $value | humanizeDuration }}'
          manual: docs/guide/monitoring.md#the-time-of-a-failover

      # A node restarts between attempts, and misses scrapes.  It stays "diverged" or "foreign data"
      # if it refuses to discard commits, or may not rejoin.
      - alert: PgLeaderRejoinFailing
        expr: |
          count by (cluster, instance) (
            increase(pg_leader_rejoin_failures_total[10m]) > 0
            or pg_leader_server_state{state=~"diverged|foreign data"} == 1)
          unless on (cluster, instance) pg_leader_server_state{state=~"streaming|primary"} == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cannot rejoin the cluster'
          manual: docs/guide/troubleshooting.md#a-node-has-commits-that-the-primary-lacks

      - alert: PgLeaderArchiveStuck
        expr: max by (cluster) (pg_leader_archive_backlog_age_seconds) > 300
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'WAL of cluster {{ $labels.cluster }} has waited {{ $value | humanizeDuration }} to be archived'
          manual: docs/guide/backup.md#turn-on-archiving

      - alert: PgLeaderUnpublished
        expr: count by (cluster) (pg_leader_findings{code="unpublished"} > 0)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Cluster {{ $labels.cluster }} was recovered, and archives nothing until it is published'
          manual: docs/guide/backup.md#point-in-time-recovery

      - alert: PgLeaderSlotKeepsWal
        expr: max by (cluster, slot) (pg_leader_slot_wal_kept_bytes) > 8 * 1024 * 1024 * 1024
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Slot {{ $labels.slot }} of cluster {{ $labels.cluster }} keeps {{ $value | humanize1024 }}B of WAL'
          manual: docs/guide/slots.md#forgotten-slots

      # The node's own limits, which depend on the size of the volume; or a volume that will be full
      # within four hours if it goes on filling as it did in the last hour.
      - alert: PgLeaderDiskSpaceLow
        expr: |
          count by (cluster, instance) (
            pg_leader_findings{code=~"disk_space_low|disk_space_unknown"} > 0
            or predict_linear(pg_leader_disk_free_bytes[1h], 4 * 3600) < 0
              and pg_leader_disk_free_bytes < pg_leader_disk_size_bytes / 4)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is running out of disk space'
          manual: docs/guide/troubleshooting.md#a-disk-is-full

      - alert: PgLeaderDiskFull
        expr: |
          count by (cluster, instance) (
            pg_leader_findings{code=~"disk_full|disk_filled_by_sessions|state_disk_full"} > 0)
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} has a full disk'
          manual: docs/guide/troubleshooting.md#a-disk-is-full

      - alert: PgLeaderWraparound
        expr: min by (cluster, kind) (pg_leader_ids_left) < 100e6
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster }} refuses writes after {{ $value | humanize }} more {{ $labels.kind }} IDs'
          manual: docs/guide/troubleshooting.md#transaction-ids-have-run-out

      # Whatever else is wrong, such as a pause that was forgotten.
      - alert: PgLeaderNote
        expr: count by (cluster) (pg_leader_has_note == 1)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster }} reports a problem: see pg_leaderctl list'
          manual: docs/guide/troubleshooting.md#find-the-cause
