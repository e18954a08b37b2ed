# A single member on loopback: etcd --config-file deploy/etcd.conf.yml
# docs/reference/SETTINGS.md describes the format and lists every key.
name: m1
data-dir: m1.etcd

listen-client-urls: http://127.0.0.1:2379
advertise-client-urls: http://127.0.0.1:2379

listen-peer-urls: http://127.0.0.1:2380
initial-advertise-peer-urls: http://127.0.0.1:2380
initial-cluster: m1=http://127.0.0.1:2380

# Keep one hour of history.
auto-compaction-mode: periodic
auto-compaction-retention: 1h
