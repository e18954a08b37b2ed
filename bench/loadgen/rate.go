package main

import (
	"bufio"
	"os"
	"sync"
	"time"
)

// Requests that a phase has delayed belong to it, although they complete just after its end.
const phaseTail = 200 * time.Millisecond

type recorder struct {
	mutex     sync.Mutex
	latencies []time.Duration
}

func (r *recorder) add(latency time.Duration) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.latencies = append(r.latencies, latency)
}

func (r *recorder) take() []time.Duration {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	taken := r.latencies
	r.latencies = nil
	return taken
}

// runAtRate starts requests on a fixed schedule and times each from its scheduled start. A stall therefore counts for
// every request that was due during it, whereas a closed loop would stop sending and hide it.
func runAtRate(perSecond float64, clients []request, more func() bool, latencies *recorder) {
	var group sync.WaitGroup
	start := time.Now()
	for n := 0; more(); n++ {
		due := start.Add(seconds(float64(n) / perSecond))
		time.Sleep(time.Until(due))
		group.Go(func() {
			clients[n%len(clients)]()
			latencies.add(time.Since(due))
		})
	}
	group.Wait()
}

// measurePhases reports the latencies since the previous line of standard input.
func measurePhases(j job, clients []request) {
	var latencies recorder
	go runAtRate(j.Rate, clients, func() bool { return true }, &latencies)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		time.Sleep(phaseTail)
		report(result{}.withPercentiles(latencies.take()))
	}
}
