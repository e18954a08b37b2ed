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
	maxWarmUp           = 2 * time.Second
	clockTicksPerSecond = 100
)

type result struct {
	PerSecond float64 `json:"perSecond"`
	P50Ms     float64 `json:"p50Ms"`
	P99Ms     float64 `json:"p99Ms"`
	P999Ms    float64 `json:"p999Ms"`
	MaxMs     float64 `json:"maxMs"`
	// From sending a write until its watch event arrives.
	WatchP99Ms float64 `json:"watchP99Ms"`
	// CPU time per request, in microseconds.
	ServerCPU    float64 `json:"serverCpuUs"`
	GeneratorCPU float64 `json:"generatorCpuUs"`
	LeaderThread float64 `json:"leaderThreadUs"`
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

func mainThreadMicroseconds(pid int) float64 {
	stat := must(os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/schedstat", pid, pid)))
	return must(strconv.ParseFloat(strings.Fields(string(stat))[0], 64)) / 1000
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
	load := run
	if j.Rate > 0 {
		load = func(clients []request, more func() bool) []time.Duration {
			var latencies recorder
			runAtRate(j.Rate, clients, more, &latencies)
			return latencies.take()
		}
	}
	var sent atomic.Int64
	more := func() bool { return sent.Add(1) <= j.Requests }
	if j.Requests == 0 {
		load(clients, during(min(seconds(j.Seconds*warmUpShare), maxWarmUp)))
		more = during(seconds(j.Seconds))
	}
	start, servers, generator := time.Now(), cpuMicroseconds(j.ServerPids...), cpuMicroseconds(os.Getpid())
	leader := mainThreadMicroseconds(j.LeaderPid)
	latencies := load(clients, more)
	count := float64(len(latencies))
	r := result{
		PerSecond:    count / time.Since(start).Seconds(),
		ServerCPU:    (cpuMicroseconds(j.ServerPids...) - servers) / count,
		GeneratorCPU: (cpuMicroseconds(os.Getpid()) - generator) / count,
		LeaderThread: (mainThreadMicroseconds(j.LeaderPid) - leader) / count,
	}
	return r.withPercentiles(latencies)
}

func (r result) withPercentiles(latencies []time.Duration) result {
	if len(latencies) == 0 {
		log.Fatal("no request completed; measure for longer")
	}
	slices.Sort(latencies)
	at := func(share float64) float64 { return latencies[int(float64(len(latencies))*share)].Seconds() * 1000 }
	r.P50Ms, r.P99Ms, r.P999Ms = at(0.5), at(0.99), at(0.999)
	r.MaxMs = slices.Max(latencies).Seconds() * 1000
	return r
}
