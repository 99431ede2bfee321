# Prometheus for a pg_leader cluster.  Replace db0, db1 and db2, and list witnesses too.
# 8008 is the port of pg_leader.http_address.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - prometheus_alerts.yml

scrape_configs:
  # The alert rules need this job name, and a label "cluster" that differs for each cluster.
  - job_name: pg_leader
    static_configs:
      - targets: ['db0:8008', 'db1:8008', 'db2:8008']
        labels:
          cluster: main
