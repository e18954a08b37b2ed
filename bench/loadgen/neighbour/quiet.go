package main

import (
	"bufio"
	"context"
	"os"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	quietInterval   = 10 * time.Millisecond
	quietDeadline   = 5 * time.Second
	leaseTTLSeconds = 3
)

// quiet connects and grants a lease, and then waits for a line of input. It alternates puts and linearizable gets, each
// timed from its scheduled start. A failed request counts with the time until it failed.
func quiet(j job) {
	client := connect(j)
	lease := must(client.Grant(ctx, leaseTTLSeconds)).ID
	must(client.Put(ctx, "/quiet/alive", "", clientv3.WithLease(lease)))
	renewals := must(client.KeepAlive(ctx, lease))
	go func() {
		for range renewals {
		}
	}()
	report("ready")
	bufio.NewScanner(os.Stdin).Scan()

	latencies := make([]time.Duration, int(j.Seconds/quietInterval.Seconds()))
	errors := make([]error, len(latencies))
	var group sync.WaitGroup
	start := time.Now()
	for n := range latencies {
		due := start.Add(time.Duration(n) * quietInterval)
		time.Sleep(time.Until(due))
		group.Go(func() {
			limited, cancel := context.WithTimeout(ctx, quietDeadline)
			defer cancel()
			if n%2 == 0 {
				_, errors[n] = client.Put(limited, "/quiet/key", "value")
			} else {
				_, errors[n] = client.Get(limited, "/quiet/key")
			}
			latencies[n] = time.Since(due)
		})
	}
	group.Wait()
	slices.Sort(latencies)
	at := func(share float64) float64 { return latencies[int(float64(len(latencies))*share)].Seconds() * 1000 }
	failed := len(slices.DeleteFunc(errors, func(err error) bool { return err == nil }))
	report(map[string]any{"p50Ms": at(0.5), "p99Ms": at(0.99), "failed": failed})

	// The next line comes when the flood has ended.
	bufio.NewScanner(os.Stdin).Scan()
	for {
		if alive, err := client.Get(ctx, "/quiet/alive"); err == nil {
			report(1 - alive.Count)
			return
		}
		time.Sleep(time.Second)
	}
}
