package main

import (
	"log"
	"math/rand"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	keepAlivesPerSecond = 50
	// Those of gets, puts and keepalives.
	schedules = 3
)

// runAtRandom is like runAtRate, but with exponential gaps: on a fixed schedule, reads would always meet the same phase of a sync.
func runAtRandom(seed int64, perSecond float64, length time.Duration, send func(n int), latencies *recorder) {
	var group sync.WaitGroup
	random := rand.New(rand.NewSource(seed))
	start := time.Now()
	for n, offset := 0, time.Duration(0); offset < length; n++ {
		due := start.Add(offset)
		// time.Sleep may be a millisecond late, which is longer than a get takes.
		for time.Until(due) > 0 {
			pause := syscall.NsecToTimespec(int64(time.Until(due)))
			_ = syscall.Nanosleep(&pause, nil)
		}
		started := make(chan struct{})
		group.Go(func() {
			close(started)
			send(n)
			latencies.add(time.Since(due))
		})
		// Otherwise the request would wait in the run queue of a sleeping thread.
		<-started
		offset += seconds(random.ExpFloat64() / perSecond)
	}
	group.Wait()
}

// measureMix sends gets, puts and keepalives at steady rates while it watches the puts, and reports each kind by itself.
func measureMix(j job, connections []*clientv3.Client) {
	// A goroutine in Nanosleep keeps its processor for up to 20 ms, which would delay the responses.
	runtime.GOMAXPROCS(runtime.NumCPU() + schedules)
	var gets, puts, keepAlives, events recorder
	var undelivered sync.WaitGroup
	origin, padding := time.Now(), " "+j.value()
	at := func(n int) *clientv3.Client { return connections[n%len(connections)] }
	putMany(j, at(0), j.Keys, padding)
	lease := must(at(0).Grant(ctx, leaseTTLSeconds)).ID
	responses := at(0).Watch(ctx, j.prefix(), clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	<-responses
	go func() {
		for response := range responses {
			for _, event := range response.Events {
				sent, _, _ := strings.Cut(string(event.Kv.Value), " ")
				events.add(time.Since(origin) - time.Duration(must(strconv.Atoi(sent))))
				undelivered.Done()
			}
		}
		log.Fatal("the watch was canceled")
	}()
	get := func(n int) { expectKeys(must(at(n).Get(ctx, j.key(n))), 1) }
	renew := func(n int) { must(at(n).KeepAliveOnce(ctx, lease)) }
	put := func(n int) {
		undelivered.Add(1)
		must(at(n).Put(ctx, j.key(n), (strconv.Itoa(int(time.Since(origin))) + padding)[:j.ValueBytes]))
	}
	writers := make([]request, j.Clients)
	for i := range writers {
		writers[i] = func() { put(next(1)) }
	}

	results := map[string]result{}
	// The first pass warms the members up.
	for _, length := range []time.Duration{seconds(j.Seconds * warmUpShare), seconds(j.Seconds)} {
		var group sync.WaitGroup
		group.Go(func() { runAtRandom(1, j.Rate*j.ReadShare, length, get, &gets) })
		group.Go(func() { runAtRandom(2, keepAlivesPerSecond, length, renew, &keepAlives) })
		if j.ReadShare < 1 {
			group.Go(func() { runAtRandom(3, j.Rate*(1-j.ReadShare), length, put, &puts) })
		}
		for _, latency := range run(writers, during(length)) {
			puts.add(latency)
		}
		group.Wait()
		undelivered.Wait()
		for kind, latencies := range map[string]*recorder{"get": &gets, "put": &puts, "keepalive": &keepAlives, "watch": &events} {
			results[kind] = result{}.withPercentiles(latencies.take())
		}
	}
	report(results)
}
