// Command driver runs etcd's Go client with its default settings, except for the jitter of its redials. test/src/conformance/scenarios/incidents/driver.ts has the protocol.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

var clients sync.Map

func open(name, endpoints, password string) error {
	// The dial timeout also limits the wait for a lease's first renewal, which a busy machine could miss.
	config := clientv3.Config{Endpoints: strings.Split(endpoints, ","), DialTimeout: time.Minute}
	// With jitter, chance would decide on which of two clusters it reconnects first. The other values are gRPC's defaults.
	redial := grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: 20 * time.Second}
	redial.Backoff.Jitter = 0
	config.DialOptions = []grpc.DialOption{grpc.WithConnectParams(redial)}
	if password != "-" {
		config.Username, config.Password = "root", password
	}
	client, err := clientv3.New(config)
	clients.Store(name, client)
	return err
}

func run(id, name, command, key, value string) (err error) {
	if command == "open" {
		return open(name, key, value)
	}
	found, _ := clients.Load(name)
	client := found.(*clientv3.Client)
	ctx, cancel := context.WithTimeout(client.Ctx(), 5*time.Second)
	defer cancel()
	switch command {
	case "put":
		_, err = client.Put(ctx, key, value)
	case "get":
		_, err = client.Get(ctx, key)
	case "watch":
		for response := range client.Watch(client.Ctx(), key) {
			err = response.Err()
			for _, event := range response.Events {
				fmt.Printf("%s event %s\n", id, event.Kv.Value)
			}
		}
	case "lease", "lock":
		seconds, _ := strconv.Atoi(value)
		session, err := concurrency.NewSession(client, concurrency.WithTTL(seconds))
		if err != nil {
			return err
		}
		if command == "lock" {
			return concurrency.NewMutex(session, key).Lock(client.Ctx())
		}
		if _, err = client.Put(client.Ctx(), key, "", clientv3.WithLease(session.Lease())); err != nil {
			return err
		}
		<-session.Done()
	case "close":
		_ = client.Close()
	}
	return err
}

func main() {
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		words := strings.Fields(input.Text())
		go func() {
			if err := run(words[0], words[1], words[2], words[3], words[4]); err != nil {
				fmt.Println(words[0], "error", err)
			} else {
				fmt.Println(words[0], "ok")
			}
		}()
	}
}
