# From the root of a checkout: docker build -f deploy/Dockerfile --build-arg VARIANT=slim -t quorate:0.11.0 .
# With --build-context archives=FOLDER, it takes the download from that folder instead of building it.
ARG BASE=debian:bookworm-slim

FROM node:26-slim AS build
WORKDIR /usr/src/quorate
COPY . .
RUN npm run release -- "$(dpkg --print-architecture)"

FROM scratch AS archives
COPY --from=build /usr/src/quorate/release/ /

FROM $BASE AS unpack
ARG VARIANT=full
COPY --from=archives /quorate-v0.11.0-linux-*.tar.gz /archives/
# /usr/local/bin is where etcd's image has the commands. The links are hard links, so that either path can be copied out.
# In the slim variant all are one file, which `*` tells to choose the command by its name, and lib/ keeps only the addons.
RUN mkdir -p /image/opt/quorate /image/usr/local/bin && cd /image/opt/quorate \
  && tar -xzf /archives/*-"$(dpkg --print-architecture)".tar.gz --strip-components=1 \
  && case "$VARIANT" in \
    full) ;; \
    slim) LC_ALL=C sed -i 's/QUORATE_COMMAND=etcd/QUORATE_COMMAND=*   /' etcd \
      && ln -f etcd etcdctl && ln -f etcd etcdutl \
      && find lib \( -type f ! -name '*.node' -o -type d -empty \) -delete ;; \
    *) echo 'VARIANT must be full or slim' >&2; exit 1 ;; \
  esac \
  && ln etcd etcdctl etcdutl /image/usr/local/bin/

FROM $BASE
# Group 0 may write to the volume, because OpenShift runs the image under any user ID in that group.
RUN install -d -m 770 -o 1000 -g 0 /var/lib/quorate
COPY --from=unpack /image/ /
ENV PATH=/opt/quorate/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
# Kubernetes can verify runAsNonRoot only for a numeric ID.
USER 1000:1000
# The default data directory, NAME.etcd, is created here.
WORKDIR /var/lib/quorate
VOLUME /var/lib/quorate
EXPOSE 2379 2380
# Flags rather than ETCD_* variables, which would conflict with the flags of a command that replaces this one.
CMD ["etcd", \
  "--listen-client-urls=http://0.0.0.0:2379", \
  "--advertise-client-urls=http://127.0.0.1:2379", \
  "--auto-compaction-mode=space"]
