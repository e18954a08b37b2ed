package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"strings"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	putsPerTxn = 100
	errorPause = 10 * time.Millisecond
)

var served, sent atomic.Int64

func key(n int64) string { return fmt.Sprintf("/flood/%08d", n) }

// flood prints a line when it has started. For each line of input it prints how many requests were served since the last.
func flood(j job) {
	value := strings.Repeat("v", j.ValueBytes)
	connections := make([]*clientv3.Client, j.Connections)
	for i := range connections {
		connections[i] = connect(j)
	}
	if j.Role == "list" {
		fill(connections[0], j.Keys, value)
	}
	for _, c := range connections {
		share := j.Clients / j.Connections
		switch j.Role {
		case "put":
			repeat(share, func(n int64) error {
				_, err := c.Put(ctx, key(n%int64(j.Keys)), value)
				return err
			})
		case "list":
			repeat(share, func(n int64) error { return list(c, n) })
		case "login":
			repeat(share, func(n int64) error { return logIn(j, c, n) })
		case "watch":
			go createWatches(c, share)
		default:
			log.Fatalf("unknown role %q", j.Role)
		}
	}
	report("started")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		report(served.Swap(0))
	}
}

// repeat keeps count requests in flight. A flood goes on after errors.
func repeat(count int, request func(n int64) error) {
	for range count {
		go func() {
			for {
				if request(sent.Add(1)) == nil {
					served.Add(1)
				} else {
					time.Sleep(errorPause)
				}
			}
		}()
	}
}

func fill(c *clientv3.Client, keys int, value string) {
	for first := 0; first < keys; first += putsPerTxn {
		puts := make([]clientv3.Op, putsPerTxn)
		for i := range puts {
			puts[i] = clientv3.OpPut(key(int64(first+i)), value)
		}
		must(c.Txn(ctx).Then(puts...).Commit())
	}
}

// list alternates between a plain range, a sorted one and one inside a txn.
func list(c *clientv3.Client, n int64) (err error) {
	switch n % 3 {
	case 0:
		_, err = c.Get(ctx, "/flood/", clientv3.WithPrefix())
	case 1:
		_, err = c.Get(ctx, "/flood/", clientv3.WithPrefix(), clientv3.WithSort(clientv3.SortByModRevision, clientv3.SortDescend))
	default:
		_, err = c.Txn(ctx).Then(clientv3.OpGet("/flood/", clientv3.WithPrefix())).Commit()
	}
	return err
}

// logIn alternates between the right password and a wrong one, whose rejection counts as served.
func logIn(j job, c *clientv3.Client, n int64) error {
	password := j.Password
	if n%2 == 0 {
		password = fmt.Sprint(n)
	}
	_, err := c.Authenticate(ctx, j.User, password)
	if err == rpctypes.ErrAuthFailed {
		return nil
	}
	return err
}

// createWatches keeps count creations in flight on one stream, and cancels each watch as soon as it exists. The client's own
// Watch would wait for each response.
func createWatches(c *clientv3.Client, count int) {
	stream := must(pb.NewWatchClient(c.ActiveConnection()).Watch(ctx))
	created := make(chan int64, count)
	create := func() error {
		request := &pb.WatchCreateRequest{Key: []byte(key(sent.Add(1))), RangeEnd: []byte("/flood0")}
		return stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}})
	}
	go func() {
		for range count {
			must(0, create())
		}
		for id := range created {
			request := &pb.WatchCancelRequest{WatchId: id}
			must(0, stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: request}}))
			must(0, create())
		}
	}()
	for {
		if response := must(stream.Recv()); response.Created {
			served.Add(1)
			created <- response.WatchId
		}
	}
}
