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
    # With pg_leader.http_ssl, uncomment the first three lines.  With verify-ca, uncomment all five.
    #scheme: https
    #tls_config:
    #  ca_file: /etc/prometheus/ca.crt
    #  cert_file: /etc/prometheus/client.crt
    #  key_file: /etc/prometheus/client.key
    static_configs:
      - targets: ['db0:8008', 'db1:8008', 'db2:8008']
        labels:
          cluster: main
