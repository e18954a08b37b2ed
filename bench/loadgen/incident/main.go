// Command incident uses a cluster as an application does, through Go clients with all endpoints and default settings:
// incident BUSY_WRITERS ENDPOINT...
// It prints "ready", counts from the first line of standard input until its end, and then prints a result as JSON.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	// Each has one watch and one lease.
	clients      = 9
	requestGap   = 10 * time.Millisecond
	deadline     = 5 * time.Second
	leaseSeconds = 5
	// Every put creates a key here, and the watches see them all.
	prefix = "paced/"
)

type counts struct {
	Requests int `json:"requests"`
	Failed   int `json:"failed"`
}

type result struct {
	counts
	// When the last failed request began, in seconds after the start of the incident.
	LastFailure  float64        `json:"lastFailure"`
	WatchSilence float64        `json:"watchSilence"`
	LeasesLost   int            `json:"leasesLost"`
	P99Ms        float64        `json:"p99Ms"`
	Errors       map[string]int `json:"errors"`
	// The requests by the second of the incident in which they began.
	Seconds []counts `json:"seconds"`
}

var (
	mutex        sync.Mutex
	total        = result{Errors: map[string]int{}}
	onset        time.Time
	latencies    []time.Duration
	acknowledged []string
	lastEvent    [clients]time.Time
	keys         atomic.Int64
	// The highest revision of any response so far.
	revision int64
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// record runs `update` only during the incident.
func record(update func()) {
	mutex.Lock()
	defer mutex.Unlock()
	if !onset.IsZero() {
		update()
	}
}

// request exits if the revision of a response contradicts the order in real time, as that of a stale read does.
func request(kind string, send func(context.Context) (int64, error)) {
	mutex.Lock()
	least := revision
	mutex.Unlock()
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	seen, err := send(ctx)
	if err == nil && (seen < least || (kind == "put" && seen == least)) {
		log.Fatalf("a %s returned revision %d, although %d was seen before it began", kind, seen, least)
	}
	record(func() {
		revision = max(revision, seen)
		// A request that was in flight at the onset belongs to the first second.
		second := max(0, int(began.Sub(onset).Seconds()))
		for len(total.Seconds) <= second {
			total.Seconds = append(total.Seconds, counts{})
		}
		total.Requests++
		total.Seconds[second].Requests++
		latencies = append(latencies, time.Since(began))
		if err != nil {
			total.Failed++
			total.Seconds[second].Failed++
			total.Errors[kind+": "+err.Error()]++
			total.LastFailure = max(total.LastFailure, began.Sub(onset).Seconds())
		}
	})
}

func put(client *clientv3.Client, prefix string) {
	request("put", func(ctx context.Context) (int64, error) {
		key := prefix + strconv.FormatInt(keys.Add(1), 10)
		response, err := client.Put(ctx, key, "value")
		if err != nil {
			return 0, err
		}
		record(func() { acknowledged = append(acknowledged, key) })
		return response.Header.Revision, nil
	})
}

func get(client *clientv3.Client) {
	request("get", func(ctx context.Context) (int64, error) {
		response, err := client.Get(ctx, prefix)
		if err != nil {
			return 0, err
		}
		return response.Header.Revision, nil
	})
}

func noteSilence(watcher int) {
	record(func() {
		total.WatchSilence = max(total.WatchSilence, time.Since(lastEvent[watcher]).Seconds())
		lastEvent[watcher] = time.Now()
	})
}

// watch starts again after the last event whenever the client reports that the watch has ended.
func watch(client *clientv3.Client, watcher int) {
	for next := int64(0); ; time.Sleep(100 * time.Millisecond) {
		ctx := clientv3.WithRequireLeader(context.Background())
		for response := range client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(next)) {
			for _, event := range response.Events {
				next = event.Kv.ModRevision + 1
				noteSilence(watcher)
			}
		}
	}
}

// holdLease counts the lease as lost when its client gives up on it.
func holdLease(client *clientv3.Client) {
	lease := must(client.Grant(context.Background(), leaseSeconds))
	for range must(client.KeepAlive(context.Background(), lease.ID)) {
	}
	record(func() { total.LeasesLost++ })
}

// verify exits if an acknowledged put is missing, or any put was applied twice.
func verify(client *clientv3.Client) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	stored := map[string]bool{}
	for _, kv := range must(client.Get(ctx, "", clientv3.WithFromKey())).Kvs {
		if kv.Version != 1 {
			log.Fatalf("the put of %s was applied %d times", kv.Key, kv.Version)
		}
		stored[string(kv.Key)] = true
	}
	for _, key := range acknowledged {
		if !stored[key] {
			log.Fatalf("the put of %s was lost", key)
		}
	}
}

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: incident BUSY_WRITERS ENDPOINT...")
	}
	var all [clients]*clientv3.Client
	for n := range all {
		all[n] = must(clientv3.New(clientv3.Config{Endpoints: os.Args[2:], Logger: zap.NewNop()}))
	}
	var requests sync.WaitGroup
	var over atomic.Bool
	requests.Go(func() {
		ticks := time.Tick(requestGap)
		for n := 0; !over.Load(); n++ {
			<-ticks
			if client := all[n%clients]; n%2 == 0 {
				requests.Go(func() { put(client, prefix) })
			} else {
				requests.Go(func() { get(client) })
			}
		}
	})
	// By then each client has connected to all members, so the streams spread over them.
	time.Sleep(time.Second)
	for n, client := range all {
		go watch(client, n)
		go holdLease(client)
	}
	for n := range must(strconv.Atoi(os.Args[1])) {
		requests.Go(func() {
			for !over.Load() {
				put(all[n%clients], "busy/")
			}
		})
	}
	time.Sleep(time.Second)
	fmt.Println("ready")

	input := bufio.NewReader(os.Stdin)
	must(input.ReadString('\n'))
	mutex.Lock()
	onset = time.Now()
	for n := range lastEvent {
		lastEvent[n] = onset
	}
	mutex.Unlock()
	must(io.Copy(io.Discard, input))
	for n := range clients {
		noteSilence(n)
	}
	over.Store(true)
	requests.Wait()

	mutex.Lock()
	slices.Sort(latencies)
	total.P99Ms = latencies[len(latencies)*99/100].Seconds() * 1000
	fmt.Println(string(must(json.Marshal(total))))
	verify(all[0])
}
