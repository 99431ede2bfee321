# Three nodes and HAProxy: port 5000 for writes, port 5001 for reads.  See docs/guide/containers.md.

x-common: &common
  image: pg_leader
  pull_policy: never
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *common
  environment:
    PG_LEADER_NODES: db0,db1,db2
    PG_LEADER_SECRET_FILE: /run/secrets/cluster
    POSTGRES_PASSWORD_FILE: /run/secrets/password
  secrets: [cluster, password]
  tmpfs: ["/tmp:mode=1777", "/run/postgresql:mode=1777"]
  shm_size: 256m
  stop_grace_period: 2m
  healthcheck:
    test: [CMD, pg_isready, --host=localhost]
    interval: 5s
    start_period: 24h

services:
  db0:
    <<: *node
    hostname: db0
    volumes: ["db0:/var/lib/postgresql"]
  db1:
    <<: *node
    hostname: db1
    volumes: ["db1:/var/lib/postgresql"]
  db2:
    <<: *node
    hostname: db2
    volumes: ["db2:/var/lib/postgresql"]
  proxy:
    <<: *common
    entrypoint: [haproxy, -W, -db, -f, /etc/haproxy/haproxy.cfg]
    environment: {DB0: db0, DB1: db1, DB2: db2}
    stop_grace_period: 10s
    ports: ["127.0.0.1:5000:5000", "127.0.0.1:5001:5001"]

volumes:
  db0:
  db1:
  db2:

secrets:
  cluster: {file: secrets/cluster}
  password: {file: secrets/password}
