# A query for Prometheus' postgres_exporter, to be named by its option --extend.query-path.
#
# It replaces the exporter's own query of the slots, and gives the same series.  In some releases, that
# query fails on a standby that has a replication slot, as each of pg_leader's standbys does.

pg_replication_slots:
  master: true
  query: |
    SELECT slot_name, database, active,
      pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END,
        restart_lsn)
    FROM pg_replication_slots
  metrics:
    - slot_name:
        usage: LABEL
        description: Name of the replication slot
    - database:
        usage: LABEL
        description: Name of the database
    - active:
        usage: GAUGE
        description: Whether the slot is in use
    - pg_wal_lsn_diff:
        usage: GAUGE
        description: Bytes of WAL that the slot keeps
