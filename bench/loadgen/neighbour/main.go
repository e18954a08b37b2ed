// Command neighbour is either a quiet client or a flood, so that the two never share a process.
// It takes a job as one JSON argument; see bench/src/workloads/noisy-neighbour.ts.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"runtime/debug"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

type job struct {
	// "quiet", or the name of a flood.
	Role        string
	Endpoint    string
	User        string
	Password    string
	Seconds     float64
	Connections int
	// Requests in flight over all connections.
	Clients    int
	ValueBytes int
	Keys       int
}

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func connect(j job) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{
		Endpoints: []string{j.Endpoint},
		Username:  j.User,
		Password:  j.Password,
		Logger:    zap.NewNop(),
	}))
}

func report(result any) {
	must(os.Stdout.Write(append(must(json.Marshal(result)), '\n')))
}

func main() {
	var j job
	if len(os.Args) != 2 || json.Unmarshal([]byte(os.Args[1]), &j) != nil {
		log.Fatal("usage: neighbour JOB_AS_JSON")
	}
	debug.SetGCPercent(400)
	if j.Role == "quiet" {
		quiet(j)
	} else {
		flood(j)
	}
}
