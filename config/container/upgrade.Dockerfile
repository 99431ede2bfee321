# The image for a major upgrade: that of the new version, with the programs of the old one beside them.
# See docs/guide/containers.md.  In the source tree:
#
#   docker build -t pg_leader:both --build-arg OLD=pg_leader:old --build-arg NEW=pg_leader:new \
#       -f config/container/upgrade.Dockerfile config/container

ARG OLD
ARG NEW

# The old programs were built for another release of Debian, so they bring their shared libraries along.
FROM $OLD AS old
USER root
RUN mkdir /libraries && \
    ldd /usr/lib/postgresql/*/bin/* /usr/lib/postgresql/*/lib/*.so 2>/dev/null | \
    awk '$2 == "=>" && $3 ~ /^\// { print $3 }' | sort -u | xargs cp -L -t /libraries

# Only those that the new image lacks are installed.
FROM $NEW
USER root
COPY --from=old /usr/lib/postgresql /usr/lib/postgresql
COPY --from=old /usr/share/postgresql /usr/share/postgresql
COPY --from=old /libraries /libraries
RUN for file in /libraries/*; do ldconfig -p | grep -qF "	${file##*/} (" || mv "$file" /usr/local/lib; done && \
    rm -r /libraries && ldconfig
USER 999:999
