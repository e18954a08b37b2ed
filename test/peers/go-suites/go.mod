module quorate/test/peers/go-suites

go 1.27.0

require (
	go.etcd.io/etcd/etcdctl/v3 v3.7.4
	go.etcd.io/etcd/etcdutl/v3 v3.7.4
	go.etcd.io/etcd/tests/v3 v3.7.4
)
