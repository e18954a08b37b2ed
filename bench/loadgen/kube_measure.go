package main

import (
	"bufio"
	"os"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// measureKube reads a rate and a number of seconds from standard input, reports that run, and repeats until the input ends.
func measureKube(j job, connections []*clientv3.Client) {
	s := startAPIServer(j.Nodes, connections)
	words := bufio.NewScanner(os.Stdin)
	words.Split(bufio.ScanWords)
	for words.Scan() {
		j.Rate = must(strconv.ParseFloat(words.Text(), 64))
		words.Scan()
		j.Requests = int64(j.Rate * must(strconv.ParseFloat(words.Text(), 64)))
		s.undelivered.Wait()
		s.watchDelays.take()
		r := measure(j, []request{s.request})
		s.undelivered.Wait()
		r.WatchP99Ms = result{}.withPercentiles(s.watchDelays.take()).P99Ms
		report(r)
	}
}
