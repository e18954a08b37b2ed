// Command loadgen drives an etcd cluster with the official Go client.
// It takes a job as one JSON argument and prints a result as JSON; see bench/src/go-load.ts.
package main

import (
	"encoding/json"
	"log"
	"os"
	"runtime/debug"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

type job struct {
	Operation   string
	Endpoints   []string
	TLS         struct{ CA, Cert, Key string }
	ServerPids  []int
	Connections int
	Clients     int
	ValueBytes  int
	Keys        int
	Seconds     float64
	// If positive, the job sends this many requests and ignores Seconds.
	Requests int64
	// If positive, requests start at this rate per second, however long earlier ones take.
	Rate float64
	// With Rate: run until standard input ends, and print a result for each of its lines.
	Phased bool
	// Spread evenly over the keys.
	Watchers  int
	LeaderPid int
	// The size of the Kubernetes cluster, for the operation kube.
	Nodes int
	// For the operation mix: the share of Rate that is gets. Its Clients put without a pause, in addition.
	ReadShare float64
}

// The generator shares its cores with the servers, so it trades memory for less garbage collection.
const heapLimitBytes = 512 << 20

// A watcher's goroutines and channels. Without room for them, the collector would take a whole core.
const heapBytesPerWatcher = 32 << 10
const heapBytesPerConnection = 1 << 20

// A job that takes longer has lost a response or an event.
const gracePeriod = 5 * time.Minute

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func dial(j job, endpoint string) *clientv3.Client {
	files := transport.TLSInfo{TrustedCAFile: j.TLS.CA, CertFile: j.TLS.Cert, KeyFile: j.TLS.Key}
	return must(clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, TLS: must(files.ClientConfig()), Logger: zap.NewNop()}))
}

// connect pins each connection to one endpoint, in turn.
func connect(j job) []*clientv3.Client {
	connections := make([]*clientv3.Client, j.Connections)
	for i := range connections {
		client := dial(j, j.Endpoints[i%len(j.Endpoints)])
		must(client.Get(client.Ctx(), "connected"))
		connections[i] = client
	}
	return connections
}

func main() {
	var j job
	if len(os.Args) != 2 || json.Unmarshal([]byte(os.Args[1]), &j) != nil {
		log.Fatal("usage: loadgen JOB_AS_JSON")
	}
	debug.SetGCPercent(800)
	debug.SetMemoryLimit(heapLimitBytes + int64(j.Watchers)*heapBytesPerWatcher)
	if !j.Phased {
		time.AfterFunc(seconds(j.Seconds)+gracePeriod, func() { log.Fatalf("%s timed out", j.Operation) })
	}
	if j.Operation == "kube" {
		measureKube(j, connect(j))
		return
	}
	if j.Operation == "mix" {
		measureMix(j, connect(j))
		return
	}
	if j.Operation == "crowd" {
		debug.SetMemoryLimit(heapLimitBytes + int64(j.Connections)*heapBytesPerConnection)
		moveCrowd(j, connect(j))
		return
	}
	prepare, ok := operations[j.Operation]
	if !ok {
		log.Fatalf("unknown operation %q", j.Operation)
	}
	connections := connect(j)
	newClient := prepare(j, connections)
	clients := make([]request, j.Clients)
	for i := range clients {
		clients[i] = newClient(connections[i%len(connections)])
	}
	if j.Phased {
		measurePhases(j, clients)
	} else {
		report(measure(j, clients))
	}
}

func report(r any) {
	must(os.Stdout.Write(append(must(json.Marshal(r)), '\n')))
}
