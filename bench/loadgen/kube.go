package main

// The requests that kube-apiserver sends for a cluster of a given size, in the form in which it sends them.

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"log"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	nodeLeaseBytes = 512
	eventBytes     = 768
	// Pods have 1 to this many KiB.
	maxPodKiB = 8
	pageKeys  = 500
	// Of 25 writes, 20 renew a node's lease, 3 update a pod and 2 create an event.
	mixLength, leaseWrites, podWrites = 25, 20, 3
	requestsPerPage                   = 2000
	// The API server compacts every five minutes and keeps events for an hour. These are short enough to occur in a run.
	compactionInterval = 5 * time.Second
	eventTTL           = 10 * time.Second
	// Events share an etcd lease for this long.
	eventLeaseReuse = 2 * time.Second
	creators        = 64
	// The API server's default limit. Further requests wait, and that counts as their latency.
	maxInFlight = 600
)

// A resource is a kind of object under one prefix.
type resource struct {
	prefix string
	client *clientv3.Client
	bytes  func(n int) int
	// The revision of each object's last update, which the next one compares.
	revisions []atomic.Int64
	updates   atomic.Int64
	// The revision of the watch's last event.
	delivered atomic.Int64
}

func (r *resource) key(n int) string { return fmt.Sprintf("%sobject-%08d", r.prefix, n) }

type apiServer struct {
	leases, pods, events *resource
	started              time.Time
	requests, revision   atomic.Int64
	eventLease           atomic.Int64
	inFlight             chan struct{}
	// Writes whose event has not arrived.
	undelivered sync.WaitGroup
	watchDelays recorder
	list        struct {
		sync.Mutex
		next     string
		revision int64
	}
}

// startAPIServer creates a lease and a pod for each node. Each of the three resources takes one of the connections.
func startAPIServer(nodes int, connections []*clientv3.Client) *apiServer {
	s := &apiServer{started: time.Now(), inFlight: make(chan struct{}, maxInFlight)}
	newResource := func(name string, client *clientv3.Client, bytes func(int) int) *resource {
		r := &resource{prefix: "/registry/" + name + "/", client: client, bytes: bytes, revisions: make([]atomic.Int64, nodes)}
		s.watch(r)
		return r
	}
	s.leases = newResource("leases", connections[0], func(int) int { return nodeLeaseBytes })
	s.pods = newResource("pods", connections[1], func(n int) int { return (1 + n%maxPodKiB) << 10 })
	s.events = newResource("events", connections[2], func(int) int { return eventBytes })

	var created atomic.Int64
	run(slices.Repeat([]request{func() { s.update(s.leases); s.update(s.pods) }}, creators),
		func() bool { return created.Add(1) <= int64(nodes) })

	s.grantEventLease()
	go every(eventLeaseReuse, s.grantEventLease)
	go s.compactPeriodically()
	return s
}

// compactPeriodically keeps one interval of history, and what a watch has yet to deliver. With so short an interval, an
// overloaded server would otherwise cancel the watches.
func (s *apiServer) compactPeriodically() {
	compacted, previous := int64(0), s.revision.Load()
	every(compactionInterval, func() {
		target := min(previous, s.leases.delivered.Load(), s.pods.delivered.Load(), s.events.delivered.Load())
		previous = s.revision.Load()
		if target > compacted {
			must(s.pods.client.Compact(ctx, target))
			compacted = target
		}
	})
}

func every(interval time.Duration, work func()) {
	for range time.Tick(interval) {
		work()
	}
}

// request sends the next request of the mix.
func (s *apiServer) request() {
	s.inFlight <- struct{}{}
	defer func() { <-s.inFlight }()
	switch n := s.requests.Add(1); {
	case n%requestsPerPage == 0:
		s.listPage()
	case n%mixLength < leaseWrites:
		s.update(s.leases)
	case n%mixLength < leaseWrites+podWrites:
		s.update(s.pods)
	default:
		s.createEvent()
	}
}

// value starts with the time of the write, from which the watch computes its delay.
func (s *apiServer) value(bytes int) string {
	value := make([]byte, bytes)
	binary.BigEndian.PutUint64(value, uint64(time.Since(s.started)))
	return string(value)
}

func (s *apiServer) watch(r *resource) {
	responses := r.client.Watch(clientv3.WithRequireLeader(ctx), r.prefix,
		clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithProgressNotify(), clientv3.WithCreatedNotify())
	<-responses
	go func() {
		for response := range responses {
			for _, event := range response.Events {
				r.delivered.Store(event.Kv.ModRevision)
				if event.Type == clientv3.EventTypePut {
					s.watchDelays.add(time.Since(s.started) - time.Duration(binary.BigEndian.Uint64(event.Kv.Value)))
					s.undelivered.Done()
				}
			}
		}
		log.Fatalf("the watch of %s was canceled", r.prefix)
	}()
}

// update writes the next object with a compare-and-swap, and retries if an earlier update was still in flight.
func (s *apiServer) update(r *resource) {
	n := int(r.updates.Add(1)) % len(r.revisions)
	key, value, expected := r.key(n), s.value(r.bytes(n)), r.revisions[n].Load()
	s.undelivered.Add(1)
	for {
		response := must(r.client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key), "=", expected)).
			Then(clientv3.OpPut(key, value)).Else(clientv3.OpGet(key)).Commit())
		if response.Succeeded {
			r.revisions[n].Store(response.Header.Revision)
			s.revision.Store(response.Header.Revision)
			return
		}
		expected = response.Responses[0].GetResponseRange().Kvs[0].ModRevision
	}
}

func (s *apiServer) grantEventLease() {
	s.eventLease.Store(int64(must(s.events.client.Grant(ctx, int64(eventTTL.Seconds()))).ID))
}

func (s *apiServer) createEvent() {
	key := s.events.key(int(s.events.updates.Add(1)))
	put := clientv3.OpPut(key, s.value(eventBytes), clientv3.WithLease(clientv3.LeaseID(s.eventLease.Load())))
	s.undelivered.Add(1)
	if !must(s.events.client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key), "=", 0)).Then(put).Commit()).Succeeded {
		log.Fatalf("%s exists already", key)
	}
}

// listPage continues a list of all pods at one revision. The list starts again at its end, or when that revision is compacted.
func (s *apiServer) listPage() {
	s.list.Lock()
	defer s.list.Unlock()
	page := func() (*clientv3.GetResponse, error) {
		return s.pods.client.Get(ctx, cmp.Or(s.list.next, s.pods.prefix), clientv3.WithRev(s.list.revision),
			clientv3.WithRange(clientv3.GetPrefixRangeEnd(s.pods.prefix)), clientv3.WithLimit(pageKeys))
	}
	response, err := page()
	if errors.Is(err, rpctypes.ErrCompacted) {
		s.list.next, s.list.revision = "", 0
		response, err = page()
	}
	if must(response, err).More {
		s.list.next = string(response.Kvs[pageKeys-1].Key) + "\x00"
		s.list.revision = cmp.Or(s.list.revision, response.Header.Revision)
	} else {
		s.list.next, s.list.revision = "", 0
	}
}
