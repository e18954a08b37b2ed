package main

import (
	"bufio"
	"log"
	"os"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// moveCrowd gives each connection a watch on one key of the operation put. After a line of standard input, the clients of the
// first endpoint connect to the others, as behind a load balancer. It reports when all watch, and when those have resumed.
func moveCrowd(j job, connections []*clientv3.Client) {
	j.Operation = "put"
	var resumed sync.WaitGroup
	killed := make(chan struct{})
	start := must(connections[0].Put(ctx, j.key(0), j.value())).Header.Revision
	for i, client := range connections {
		responses := client.Watch(ctx, j.key(i), clientv3.WithCreatedNotify())
		<-responses
		if i%len(j.Endpoints) != 0 {
			go func() {
				for range responses {
				}
			}()
			continue
		}
		resumed.Go(func() {
			last := start
			for isConnected := true; isConnected; {
				select {
				case response := <-responses:
					last = response.Header.Revision
				case <-killed:
					isConnected = false
				}
			}
			_ = client.Close()
			moved := dial(j, j.Endpoints[1+i%(len(j.Endpoints)-1)])
			again := moved.Watch(ctx, j.key(i), clientv3.WithRev(last+1))
			// The watch has caught up when it delivers this write.
			revision := must(moved.Put(ctx, j.key(i), j.value())).Header.Revision
			for response := range again {
				if count := len(response.Events); count > 0 && response.Events[count-1].Kv.ModRevision >= revision {
					return
				}
			}
			log.Fatal("a watch was canceled")
		})
	}
	input := bufio.NewScanner(os.Stdin)
	report("watching")
	if !input.Scan() {
		return
	}
	close(killed)
	resumed.Wait()
	report("resumed")
	input.Scan()
}
