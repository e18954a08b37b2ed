package main

import (
	"context"
	"fmt"
	"log"
	"strings"
	"sync"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// A request returns when its response has arrived. Any error ends the program.
type request func()

// A clientFactory creates one logical client on a connection.
type clientFactory func(*clientv3.Client) request

// Each operation prepares the cluster before the measurement starts.
var operations = map[string]func(job, []*clientv3.Client) clientFactory{
	"put": put, "txn": txn, "get": get, "list": list, "keepalive": keepAlive, "lock": lock, "watch": watch,
}

const (
	putsPerTxn      = 16
	leaseTTLSeconds = 3600
)

var (
	ctx      = context.Background()
	keysUsed atomic.Int64
)

func (j job) prefix() string   { return fmt.Sprintf("/%s/%d/", j.Operation, j.ValueBytes) }
func (j job) key(n int) string { return fmt.Sprintf("%s%08d", j.prefix(), n%j.Keys) }
func (j job) value() string    { return strings.Repeat("v", j.ValueBytes) }

// next reserves count consecutive key numbers and returns the first.
func next(count int) int { return int(keysUsed.Add(int64(count))) - count }

func put(j job, connections []*clientv3.Client) clientFactory {
	startWatchers(j, connections, func(int) {})
	value := j.value()
	return func(c *clientv3.Client) request {
		return func() { must(c.Put(ctx, j.key(next(1)), value)) }
	}
}

func putMany(j job, c *clientv3.Client, count int, value string) {
	first := next(count)
	puts := make([]clientv3.Op, count)
	for i := range puts {
		puts[i] = clientv3.OpPut(j.key(first+i), value)
	}
	must(c.Txn(ctx).Then(puts...).Commit())
}

func txn(j job, _ []*clientv3.Client) clientFactory {
	value := j.value()
	return func(c *clientv3.Client) request {
		return func() { putMany(j, c, putsPerTxn, value) }
	}
}

func expectKeys(response *clientv3.GetResponse, count int) {
	if len(response.Kvs) != count {
		log.Fatalf("a range returned %d keys instead of %d", len(response.Kvs), count)
	}
}

func get(j job, connections []*clientv3.Client) clientFactory {
	putMany(j, connections[0], j.Keys, j.value())
	return func(c *clientv3.Client) request {
		return func() { expectKeys(must(c.Get(ctx, j.key(next(1)))), 1) }
	}
}

func list(j job, connections []*clientv3.Client) clientFactory {
	putMany(j, connections[0], j.Keys, j.value())
	return func(c *clientv3.Client) request {
		return func() { expectKeys(must(c.Get(ctx, j.prefix(), clientv3.WithPrefix())), j.Keys) }
	}
}

func keepAlive(job, []*clientv3.Client) clientFactory {
	return func(c *clientv3.Client) request {
		lease := must(c.Grant(ctx, leaseTTLSeconds))
		return func() { must(c.KeepAliveOnce(ctx, lease.ID)) }
	}
}

// A request of lock acquires and releases the next of Keys mutexes.
func lock(j job, _ []*clientv3.Client) clientFactory {
	return func(c *clientv3.Client) request {
		session := must(concurrency.NewSession(c))
		return func() {
			mutex := concurrency.NewMutex(session, j.key(next(1)))
			must(mutex, mutex.Lock(ctx))
			must(mutex, mutex.Unlock(ctx))
		}
	}
}

// startWatchers returns when all watchers exist.
func startWatchers(j job, connections []*clientv3.Client, received func(events int)) {
	var created sync.WaitGroup
	created.Add(j.Watchers)
	for i := range j.Watchers {
		go func() {
			c := connections[i%len(connections)]
			for response := range c.Watch(ctx, j.key(i), clientv3.WithCreatedNotify()) {
				if response.Created {
					created.Done()
				}
				received(len(response.Events))
			}
			log.Fatal("a watch was canceled")
		}()
	}
	created.Wait()
}

// A request of watch is a put, and lasts until every watcher of its key has the event. It supports one client.
func watch(j job, connections []*clientv3.Client) clientFactory {
	var delivered sync.WaitGroup
	startWatchers(j, connections, func(events int) { delivered.Add(-events) })
	value := j.value()
	return func(c *clientv3.Client) request {
		return func() {
			delivered.Add(j.Watchers / j.Keys)
			must(c.Put(ctx, j.key(next(1)), value))
			delivered.Wait()
		}
	}
}
