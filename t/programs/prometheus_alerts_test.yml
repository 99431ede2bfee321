# Cases for config/prometheus_alerts.yml, run by "promtool test rules" in t/822.
# Each cluster is one story; those that are not expected below must stay silent.
rule_files:
  - ../../config/prometheus_alerts.yml
evaluation_interval: 30s

tests:
  - name: no primary
    interval: 30s
    input_series:
      - series: up{cluster="healthy",instance="a",job="pg_leader"}
        values: 1x10
      - series: pg_leader_takes_writes{cluster="healthy",instance="a"}
        values: 1x10
      - series: pg_leader_takes_writes{cluster="healthy",instance="b"}
        values: 0x10
      - series: up{cluster="failover",instance="a",job="pg_leader"}
        values: 1x10
      - series: pg_leader_takes_writes{cluster="failover",instance="a"}
        values: 1 1 1 1 0 1x5
      - series: up{cluster="election_only",instance="a",job="pg_leader"}
        values: 1x10
      - series: pg_leader_is_leader{cluster="election_only",instance="a"}
        values: 1x10
      - series: up{cluster="never_promoted",instance="a",job="pg_leader"}
        values: 1x10
      - series: pg_leader_is_leader{cluster="never_promoted",instance="a"}
        values: 1x10
      - series: pg_leader_takes_writes{cluster="never_promoted",instance="a"}
        values: 0x10
      - series: up{cluster="no_answer",instance="a",job="pg_leader"}
        values: 1 1 0x8
      - series: pg_leader_takes_writes{cluster="no_answer",instance="a"}
        values: 1 1 stale
      - series: up{cluster="foreign_job",instance="a",job="other"}
        values: 0x10
    alert_rule_test:
      - eval_time: 2m
        alertname: PgLeaderNoPrimary
        exp_alerts:
          - exp_labels: {cluster: never_promoted, severity: critical}
            exp_annotations:
              summary: 'Cluster never_promoted has no primary'
              manual: docs/guide/troubleshooting.md#there-is-no-primary
          - exp_labels: {cluster: no_answer, severity: critical}
            exp_annotations:
              summary: 'Cluster no_answer has no primary'
              manual: docs/guide/troubleshooting.md#there-is-no-primary

  - name: several primaries
    interval: 30s
    input_series:
      - series: pg_leader_takes_writes{cluster="healthy",instance="a"}
        values: 1 1 0 1x30
      - series: pg_leader_takes_writes{cluster="healthy",instance="b"}
        values: 0x33
      - series: pg_leader_takes_writes{cluster="switchover",instance="c"}
        values: 1 1 1 1 1 0x28
      - series: pg_leader_takes_writes{cluster="switchover",instance="d"}
        values: 0 0 0 0 1x29
      - series: pg_leader_takes_writes{cluster="crash",instance="e"}
        values: 1 1 stale
      - series: pg_leader_takes_writes{cluster="crash",instance="f"}
        values: 0 0 0 1x30
      - series: pg_leader_takes_writes{cluster="rebuilt",instance="g"}
        values: 1x33
      - series: pg_leader_takes_writes{cluster="rebuilt",instance="h"}
        values: 0 1 1 1 1 1 0x27
    alert_rule_test:
      - eval_time: 2m
        alertname: PgLeaderTwoPrimaries
        exp_alerts:
          - exp_labels: {cluster: rebuilt, severity: critical}
            exp_annotations:
              summary: '2 servers of cluster rebuilt accept writes'
              manual: docs/guide/troubleshooting.md#a-node-has-commits-that-the-primary-lacks
      - eval_time: 5m
        alertname: PgLeaderPrimaryChanged
        exp_alerts:
          - exp_labels: {cluster: switchover, severity: info}
            exp_annotations:
              summary: 'The primary of cluster switchover has changed: see pg_leaderctl history'
              manual: docs/guide/monitoring.md#why-the-primary-changed
          - exp_labels: {cluster: crash, severity: info}
            exp_annotations:
              summary: 'The primary of cluster crash has changed: see pg_leaderctl history'
              manual: docs/guide/monitoring.md#why-the-primary-changed
          - exp_labels: {cluster: rebuilt, severity: info}
            exp_annotations:
              summary: 'The primary of cluster rebuilt has changed: see pg_leaderctl history'
              manual: docs/guide/monitoring.md#why-the-primary-changed
      - eval_time: 14m
        alertname: PgLeaderPrimaryChanged

  - name: crash loop
    interval: 30s
    input_series:
      - series: pg_leader_findings{cluster="loop",instance="a",code="crash_loop"}
        values: 0 1 stale
      - series: pg_leader_findings{cluster="calm",instance="b",code="crash_loop"}
        values: 0x20
      - series: pg_leader_findings{cluster="calm",instance="b",code="no_leader"}
        values: 1x20
    alert_rule_test:
      - eval_time: 4m
        alertname: PgLeaderCrashLoop
        exp_alerts:
          - exp_labels: {cluster: loop, severity: warning}
            exp_annotations:
              summary: 'The primary of cluster loop fails again and again: see pg_leaderctl history'
              manual: docs/guide/troubleshooting.md#the-primary-crashes-again-and-again
      - eval_time: 7m
        alertname: PgLeaderCrashLoop

  - name: node down
    interval: 30s
    input_series:
      - series: up{cluster="main",instance="restarts",job="pg_leader"}
        values: 1 1 1 1 0 0 0 1
      - series: up{cluster="main",instance="dead",job="pg_leader"}
        values: 1 0x10
    alert_rule_test:
      - eval_time: 3m
        alertname: PgLeaderNodeDown
        exp_alerts:
          - exp_labels: {cluster: main, instance: dead, job: pg_leader, severity: warning}
            exp_annotations:
              summary: 'dead does not answer'
              manual: docs/guide/troubleshooting.md#a-server-does-not-start

  - name: redundancy lost
    interval: 30s
    input_series:
      - series: pg_leader_ready_standbys{cluster="healthy",instance="a"}
        values: 2x10
      - series: pg_leader_needed_standbys{cluster="healthy",instance="a"}
        values: 2x10
      - series: pg_leader_ready_standbys{cluster="restart",instance="a"}
        values: 2 2 2 2 1 1 1 2
      - series: pg_leader_needed_standbys{cluster="restart",instance="a"}
        values: 2x10
      - series: pg_leader_ready_standbys{cluster="new_primary",instance="a"}
        values: 1 1 1 1 stale
      - series: pg_leader_needed_standbys{cluster="new_primary",instance="a"}
        values: 2 2 2 2 stale
      - series: pg_leader_ready_standbys{cluster="new_primary",instance="b"}
        values: _x4 1x6
      - series: pg_leader_needed_standbys{cluster="new_primary",instance="b"}
        values: _x4 2x6
      - series: pg_leader_copies{cluster="one_copy",instance="a"}
        values: 1x10
      - series: pg_leader_wanted_copies{cluster="one_copy",instance="a"}
        values: 2x10
      - series: pg_leader_is_leader{cluster="one_copy",instance="a"}
        values: 1x10
      # A node that is cut off may have an old membership.
      - series: pg_leader_copies{cluster="healthy",instance="b"}
        values: 1x10
      - series: pg_leader_wanted_copies{cluster="healthy",instance="b"}
        values: 2x10
      - series: pg_leader_is_leader{cluster="healthy",instance="b"}
        values: 0x10
    alert_rule_test:
      - eval_time: 3m
        alertname: PgLeaderRedundancyLost
        exp_alerts:
          - exp_labels: {cluster: new_primary, severity: warning}
            exp_annotations:
              summary: 'Cluster new_primary might not survive the loss of its primary'
              manual: docs/guide/troubleshooting.md#find-the-cause
          - exp_labels: {cluster: one_copy, severity: warning}
            exp_annotations:
              summary: 'Cluster one_copy might not survive the loss of its primary'
              manual: docs/guide/troubleshooting.md#find-the-cause

  - name: lag
    interval: 30s
    input_series:
      - series: pg_leader_replay_lag_bytes{cluster="main",instance="busy"}
        values: 100000000x20
      - series: pg_leader_replay_lag_bytes{cluster="main",instance="burst"}
        values: 0x8 536870912x10
      - series: pg_leader_replay_lag_bytes{cluster="main",instance="behind"}
        values: 536870912x20
    alert_rule_test:
      - eval_time: 6m
        alertname: PgLeaderReplayLag
        exp_alerts:
          - exp_labels: {cluster: main, instance: behind, severity: warning}
            exp_annotations:
              summary: 'behind has yet to replay 512MiB of WAL'
              manual: docs/guide/monitoring.md#the-time-of-a-failover

  - name: slow failover
    interval: 30s
    input_series:
      - series: pg_leader_failover_estimate_seconds{cluster="unbounded",instance="a",fault="crash"}
        values: 20x10
      - series: pg_leader_max_replay_lag_seconds{cluster="unbounded",instance="a"}
        values: 0x10
      - series: pg_leader_failover_estimate_seconds{cluster="allowed",instance="b",fault="crash"}
        values: 20x10
      - series: pg_leader_max_replay_lag_seconds{cluster="allowed",instance="b"}
        values: 30x10
    alert_rule_test:
      - eval_time: 2m
        alertname: PgLeaderFailoverSlow
        exp_alerts:
          - exp_labels: {cluster: unbounded, severity: warning}
            exp_annotations:
              summary: 'A failover of cluster unbounded would take 20s'
              manual: docs/guide/monitoring.md#the-time-of-a-failover

  - name: rejoin failing
    interval: 30s
    input_series:
      - series: pg_leader_rejoin_failures_total{cluster="main",instance="long_clone"}
        values: 3x20
      - series: pg_leader_server_state{cluster="main",instance="long_clone",state="cloning"}
        values: 1x20
      - series: pg_leader_server_state{cluster="main",instance="long_clone",state="diverged"}
        values: 0x20
      - series: pg_leader_rejoin_failures_total{cluster="main",instance="second_attempt"}
        values: 0 1x20
      - series: pg_leader_server_state{cluster="main",instance="second_attempt",state="streaming"}
        values: 0 0 0 1x20
      - series: pg_leader_rejoin_failures_total{cluster="main",instance="retries"}
        values: 0 1 2 stale 3 4 stale 5 6
      - series: pg_leader_server_state{cluster="main",instance="retries",state="streaming"}
        values: 0 0 0 stale 0 0 stale 0 0
      - series: pg_leader_server_state{cluster="main",instance="refuses",state="diverged"}
        values: 1x20
    alert_rule_test:
      - eval_time: 4m
        alertname: PgLeaderRejoinFailing
        exp_alerts:
          - exp_labels: {cluster: main, instance: retries, severity: warning}
            exp_annotations:
              summary: 'retries cannot rejoin the cluster'
              manual: docs/guide/troubleshooting.md#a-node-has-commits-that-the-primary-lacks
          - exp_labels: {cluster: main, instance: refuses, severity: warning}
            exp_annotations:
              summary: 'refuses cannot rejoin the cluster'
              manual: docs/guide/troubleshooting.md#a-node-has-commits-that-the-primary-lacks

  - name: archive stuck
    interval: 30s
    input_series:
      - series: pg_leader_archive_backlog_age_seconds{cluster="idle",instance="a"}
        values: 0x20
      - series: pg_leader_archive_backlog_age_seconds{cluster="busy",instance="a"}
        values: 20x20
      - series: pg_leader_archive_backlog_age_seconds{cluster="stuck",instance="a"}
        values: 0+30x20
    alert_rule_test:
      - eval_time: 5m
        alertname: PgLeaderArchiveStuck
        exp_alerts: []
      - eval_time: 7m
        alertname: PgLeaderArchiveStuck
        exp_alerts:
          - exp_labels: {cluster: stuck, severity: warning}
            exp_annotations:
              summary: 'WAL of cluster stuck has waited 7m 0s to be archived'
              manual: docs/guide/backup.md#turn-on-archiving

  - name: unpublished
    interval: 30s
    input_series:
      - series: pg_leader_findings{cluster="published",instance="a",code="unpublished"}
        values: 1x5 0x15
      - series: pg_leader_findings{cluster="forgotten",instance="a",code="unpublished"}
        values: 1x20
    alert_rule_test:
      - eval_time: 4m
        alertname: PgLeaderUnpublished
        exp_alerts: []
      - eval_time: 6m
        alertname: PgLeaderUnpublished
        exp_alerts:
          - exp_labels: {cluster: forgotten, severity: critical}
            exp_annotations:
              summary: 'Cluster forgotten was recovered, and archives nothing until it is published'
              manual: docs/guide/backup.md#point-in-time-recovery

  - name: slot keeps WAL
    interval: 30s
    input_series:
      - series: pg_leader_slot_wal_kept_bytes{cluster="main",instance="a",slot="used"}
        values: 1073741824x20
      - series: pg_leader_slot_wal_kept_bytes{cluster="main",instance="a",slot="forgotten"}
        values: 10737418240x20
    alert_rule_test:
      - eval_time: 4m
        alertname: PgLeaderSlotKeepsWal
        exp_alerts: []
      - eval_time: 6m
        alertname: PgLeaderSlotKeepsWal
        exp_alerts:
          - exp_labels: {cluster: main, slot: forgotten, severity: warning}
            exp_annotations:
              summary: 'Slot forgotten of cluster main keeps 10GiB of WAL'
              manual: docs/guide/slots.md#forgotten-slots

  - name: disk space low
    interval: 1m
    input_series:
      - series: pg_leader_findings{cluster="main",instance="healthy",code="disk_space_low"}
        values: 0x20
      - series: pg_leader_findings{cluster="main",instance="low",code="disk_space_low"}
        values: 1x20
      - series: pg_leader_findings{cluster="main",instance="brief",code="disk_space_low"}
        values: 0x7 1 1 0x11
      - series: pg_leader_disk_size_bytes{cluster="main",instance="steady",volume="data"}
        values: 10000x20
      - series: pg_leader_disk_free_bytes{cluster="main",instance="steady",volume="data"}
        values: 2000-1x20
      - series: pg_leader_disk_size_bytes{cluster="main",instance="filling",volume="wal"}
        values: 10000x20
      - series: pg_leader_disk_free_bytes{cluster="main",instance="filling",volume="wal"}
        values: 2000-20x20
      - series: pg_leader_disk_size_bytes{cluster="main",instance="loading",volume="data"}
        values: 10000x20
      - series: pg_leader_disk_free_bytes{cluster="main",instance="loading",volume="data"}
        values: 9000-100x20
    alert_rule_test:
      - eval_time: 4m
        alertname: PgLeaderDiskSpaceLow
        exp_alerts: []
      - eval_time: 9m
        alertname: PgLeaderDiskSpaceLow
        exp_alerts:
          - exp_labels: {cluster: main, instance: low, severity: warning}
            exp_annotations:
              summary: 'low is running out of disk space'
              manual: docs/guide/troubleshooting.md#a-disk-is-full
          - exp_labels: {cluster: main, instance: filling, severity: warning}
            exp_annotations:
              summary: 'filling is running out of disk space'
              manual: docs/guide/troubleshooting.md#a-disk-is-full

  - name: disk full
    interval: 30s
    input_series:
      - series: pg_leader_findings{cluster="main",instance="low",code="disk_space_low"}
        values: 1x10
      - series: pg_leader_findings{cluster="main",instance="low",code="disk_full"}
        values: 0x10
      - series: pg_leader_findings{cluster="main",instance="full",code="disk_full"}
        values: 1x10
      - series: pg_leader_findings{cluster="main",instance="one_query",code="disk_filled_by_sessions"}
        values: 0 0 0 0 1 0x5
    alert_rule_test:
      - eval_time: 2m
        alertname: PgLeaderDiskFull
        exp_alerts:
          - exp_labels: {cluster: main, instance: full, severity: critical}
            exp_annotations:
              summary: 'full has a full disk'
              manual: docs/guide/troubleshooting.md#a-disk-is-full

  - name: wraparound
    interval: 30s
    input_series:
      - series: pg_leader_ids_left{cluster="main",instance="a",kind="multixact"}
        values: 2000000000x20
      - series: pg_leader_ids_left{cluster="main",instance="a",kind="transaction"}
        values: 50000000x20
    alert_rule_test:
      - eval_time: 4m
        alertname: PgLeaderWraparound
        exp_alerts: []
      - eval_time: 6m
        alertname: PgLeaderWraparound
        exp_alerts:
          - exp_labels: {cluster: main, kind: transaction, severity: warning}
            exp_annotations:
              summary: 'Cluster main refuses writes after 50M more transaction IDs'
              manual: docs/guide/troubleshooting.md#transaction-ids-have-run-out

  - name: note
    interval: 30s
    input_series:
      - series: pg_leader_has_note{cluster="healthy",instance="a"}
        values: 0x40
      - series: pg_leader_has_note{cluster="paused",instance="a"}
        values: 1x40
      - series: pg_leader_has_note{cluster="paused",instance="b"}
        values: 1x40
    alert_rule_test:
      - eval_time: 10m
        alertname: PgLeaderNote
        exp_alerts: []
      - eval_time: 16m
        alertname: PgLeaderNote
        exp_alerts:
          - exp_labels: {cluster: paused, severity: warning}
            exp_annotations:
              summary: 'Cluster paused reports a problem: see pg_leaderctl list'
              manual: docs/guide/troubleshooting.md#find-the-cause
