# Three members on one host, without TLS or authentication. See docs/DEPLOYMENT.md.
name: quorate

x-member: &member
  build:
    context: ..
    dockerfile: deploy/Dockerfile
  command: [etcd]
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: [CMD, etcdctl, endpoint, health]
    interval: 10s
    timeout: 10s
    start_period: 1m

x-settings: &settings
  ETCD_DATA_DIR: /var/lib/quorate/data
  ETCD_SELF_HEAL: "true"
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: quorate-1=http://quorate-1:2380,quorate-2=http://quorate-2:2380,quorate-3=http://quorate-3:2380
  ETCD_AUTO_COMPACTION_MODE: space

services:
  quorate-1:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: quorate-1
      ETCD_ADVERTISE_CLIENT_URLS: http://quorate-1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://quorate-1:2380
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["data-1:/var/lib/quorate"]

  quorate-2:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: quorate-2
      ETCD_ADVERTISE_CLIENT_URLS: http://quorate-2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://quorate-2:2380
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["data-2:/var/lib/quorate"]

  quorate-3:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: quorate-3
      ETCD_ADVERTISE_CLIENT_URLS: http://quorate-3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://quorate-3:2380
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["data-3:/var/lib/quorate"]

volumes:
  data-1:
  data-2:
  data-3:
