# From the root of a checkout: docker build -f deploy/Dockerfile -t quorate:0.3.0 .
FROM node:26-slim AS build
WORKDIR /usr/src/quorate
COPY . .
RUN npm pack
RUN npm install --global --prefix /opt/quorate --ignore-scripts ./quorate-*.tgz

FROM node:26-slim
COPY --from=build /opt/quorate /opt/quorate
ENV PATH=/opt/quorate/bin:$PATH
RUN install -d -m 700 -o 1000 -g 1000 /var/lib/quorate
# The base image's "node" user. Kubernetes can verify runAsNonRoot only for a numeric id.
USER 1000:1000
# The default data directory, NAME.etcd, is created here.
WORKDIR /var/lib/quorate
VOLUME /var/lib/quorate
EXPOSE 2379 2380
# Flags rather than ETCD_* variables, which would conflict with the flags of a command that replaces this one.
# The image cannot know its host names. Run it with -e ETCD_CORS=same-origin, and list them in ETCD_HOST_WHITELIST.
CMD ["etcd", \
  "--listen-client-urls=http://0.0.0.0:2379", \
  "--advertise-client-urls=http://127.0.0.1:2379", \
  "--auto-compaction-mode=space"]
