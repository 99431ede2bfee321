# Debian's PostgreSQL with pg_leader, and HAProxy.  See docs/guide/containers.md.  In the source tree:
#
#   docker build -t pg_leader -f config/container/Dockerfile .

# The release of Debian decides the version of PostgreSQL.
ARG BASE=debian:bookworm-slim

FROM $BASE AS package
ARG DEBIAN_FRONTEND=noninteractive
COPY debian/control /source/debian/
RUN apt-get update && apt-get build-dep -y --no-install-recommends /source
COPY . /source
RUN cd /source && pg_buildext updatecontrol && dpkg-buildpackage --build=binary --no-sign

FROM $BASE
ARG DEBIAN_FRONTEND=noninteractive
COPY --from=package /postgresql-*-pg-leader_*.deb /tmp/

# The user and the locale are those of the official postgres image.  No image should contain a private key.
RUN groupadd --system --gid 999 postgres && \
    useradd --system --uid 999 --gid 999 --home-dir /var/lib/postgresql --shell /bin/bash postgres && \
    mkdir -p /etc/postgresql-common/createcluster.d /docker-entrypoint-initdb.d && \
    echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/none.conf && \
    apt-get update && \
    apt-get install -y --no-install-recommends /tmp/*.deb haproxy locales xz-utils zstd && \
    localedef -i en_US -f UTF-8 en_US.UTF-8 && \
    ln -s /usr/lib/postgresql/* /usr/local/pgsql && \
    install -d -o postgres -g postgres -m 700 /var/lib/postgresql/data && \
    rm -rf /tmp/*.deb /var/lib/apt/lists/* /etc/ssl/private/ssl-cert-snakeoil.key
COPY config/container/haproxy.cfg /etc/haproxy/haproxy.cfg
RUN chmod 644 /etc/haproxy/haproxy.cfg

ENV LANG=en_US.UTF-8 \
    PATH=/usr/local/pgsql/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    PGDATA=/var/lib/postgresql/data
USER 999:999
VOLUME /var/lib/postgresql
EXPOSE 5432 5433/udp 8008

# A fast shutdown, in which the primary hands over.
STOPSIGNAL SIGINT
ENTRYPOINT ["pg_leaderctl", "run", "--http-address=8008"]
