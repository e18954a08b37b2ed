package main

import (
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	warmUpShare         = 0.5
	clockTicksPerSecond = 100
)

type result struct {
	PerSecond float64 `json:"perSecond"`
	P50Ms     float64 `json:"p50Ms"`
	P99Ms     float64 `json:"p99Ms"`
	// CPU time per request, in microseconds.
	ServerCPU    float64 `json:"serverCpuUs"`
	GeneratorCPU float64 `json:"generatorCpuUs"`
}

func seconds(count float64) time.Duration {
	return time.Duration(count * float64(time.Second))
}

// cpuMicroseconds sums the user and system time of all threads of the processes.
func cpuMicroseconds(pids ...int) float64 {
	ticks := 0
	for _, pid := range pids {
		_, stat, _ := strings.Cut(string(must(os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)))), ") ")
		fields := strings.Fields(stat)
		ticks += must(strconv.Atoi(fields[11])) + must(strconv.Atoi(fields[12]))
	}
	return float64(ticks) * 1e6 / clockTicksPerSecond
}

// run keeps one request of each client in flight while more returns true, and returns the latencies.
func run(clients []request, more func() bool) []time.Duration {
	latencies := make([][]time.Duration, len(clients))
	var group sync.WaitGroup
	for i, send := range clients {
		group.Go(func() {
			for more() {
				start := time.Now()
				send()
				latencies[i] = append(latencies[i], time.Since(start))
			}
		})
	}
	group.Wait()
	return slices.Concat(latencies...)
}

func during(duration time.Duration) func() bool {
	start := time.Now()
	return func() bool { return time.Since(start) < duration }
}

func measure(j job, clients []request) result {
	var sent atomic.Int64
	more := func() bool { return sent.Add(1) <= j.Requests }
	if j.Requests == 0 {
		run(clients, during(seconds(j.Seconds*warmUpShare)))
		more = during(seconds(j.Seconds))
	}
	start, servers, generator := time.Now(), cpuMicroseconds(j.ServerPids...), cpuMicroseconds(os.Getpid())
	latencies := run(clients, more)
	count := float64(len(latencies))
	if count == 0 {
		log.Fatal("no request completed; measure for longer")
	}
	r := result{
		PerSecond:    count / time.Since(start).Seconds(),
		ServerCPU:    (cpuMicroseconds(j.ServerPids...) - servers) / count,
		GeneratorCPU: (cpuMicroseconds(os.Getpid()) - generator) / count,
	}
	slices.Sort(latencies)
	r.P50Ms = latencies[int(count*0.5)].Seconds() * 1000
	r.P99Ms = latencies[int(count*0.99)].Seconds() * 1000
	return r
}
