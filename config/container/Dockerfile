# Debian's PostgreSQL with pg_leader, and HAProxy.  See docs/guide/containers.md.  In the source tree:
#
#   docker build -t pg_leader -f config/container/Dockerfile .

# The release of Debian decides the version of PostgreSQL.
ARG BASE=debian:bookworm-slim

FROM $BASE AS tools
ARG DEBIAN_FRONTEND=noninteractive
COPY debian/control /source/debian/
RUN apt-get update && apt-get build-dep -y --no-install-recommends /source

FROM tools AS package
COPY . /source

# The image gets no debug symbols, and the build is faster without them.
RUN cd /source && pg_buildext updatecontrol && \
    DEB_BUILD_OPTIONS=noautodbgsym DEB_CFLAGS_APPEND=-g0 dpkg-buildpackage --build=binary --no-sign --jobs-force=auto

FROM $BASE
ARG DEBIAN_FRONTEND=noninteractive

# The user and the locale are those of the official postgres image.  No image should contain a private key.
# A new volume gets the owner and the mode of its mount point, which therefore is open to any user ID.
RUN groupadd --system --gid 999 postgres && \
    useradd --system --uid 999 --gid 999 --home-dir /var/lib/postgresql --shell /bin/bash postgres && \
    mkdir -p /etc/postgresql-common/createcluster.d /docker-entrypoint-initdb.d && \
    echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/none.conf && \
    apt-get update && \
    apt-get install -y --no-install-recommends postgresql haproxy libnss-wrapper locales xz-utils zstd && \
    localedef -i en_US -f UTF-8 en_US.UTF-8 && \
    ln -s /usr/lib/postgresql/* /usr/local/pgsql && \
    install -d -o postgres -g postgres -m 777 /var/lib/postgresql /var/lib/postgresql/data && \
    rm -rf /var/lib/apt/lists/* /etc/ssl/private/ssl-cert-snakeoil.key

# With pg_leader in a layer of its own, a new version of it reuses the large layer of PostgreSQL.
COPY --from=package /postgresql-*-pg-leader_*.deb /tmp/
RUN apt-get update && \
    apt-get install -y --no-install-recommends /tmp/*.deb && \
    rm -rf /tmp/*.deb /var/lib/apt/lists/*
COPY config/container/haproxy.cfg /etc/haproxy/haproxy.cfg
RUN chmod 644 /etc/haproxy/haproxy.cfg

# Podman copies /run if the root is read-only.  A directory in it would lose its mode, and so would a tmpfs on that.
RUN install -d -m 1777 /var/lib/postgresql-sockets && \
    rm -r /run/postgresql && ln -s /var/lib/postgresql-sockets /run/postgresql

# Without PGUSER, psql would not work for a user ID that has no name.
ENV LANG=en_US.UTF-8 \
    PATH=/usr/local/pgsql/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    PGDATA=/var/lib/postgresql/data \
    PGUSER=postgres
USER 999:999
VOLUME /var/lib/postgresql
EXPOSE 5432 5433/udp 8008

# A fast shutdown, in which the primary hands over.
STOPSIGNAL SIGINT
ENTRYPOINT ["pg_leaderctl", "run", "--http-address=8008"]
