// Command client lets a test drive etcd's Go client with its default settings: client USER PASSWORD ENDPOINT...
// It runs each input line "ID put KEY VALUE", "ID get KEY" or "ID renew" concurrently, and prints "ID ok VALUE" or "ID error TEXT".
// It also watches all keys from the first revision, and prints "- event VALUE". It must compile with Go 1.19 and etcd 3.4.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	deadline     = 30 * time.Second
	leaseSeconds = 3600
)

func run(client *clientv3.Client, lease clientv3.LeaseID, words []string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	switch words[0] {
	case "put":
		_, err := client.Put(ctx, words[1], words[2])
		return "", err
	case "get":
		response, err := client.Get(ctx, words[1])
		if err != nil || len(response.Kvs) == 0 {
			return "", err
		}
		return string(response.Kvs[0].Value), nil
	default:
		_, err := client.KeepAliveOnce(ctx, lease)
		return "", err
	}
}

// watch does not start again, because the client must resume it without help.
func watch(client *clientv3.Client) {
	for response := range client.Watch(context.Background(), "", clientv3.WithPrefix(), clientv3.WithRev(1)) {
		if err := response.Err(); err != nil {
			log.Fatal("the watch failed: ", err)
		}
		for _, event := range response.Events {
			fmt.Printf("- event %s\n", event.Kv.Value)
		}
	}
	log.Fatal("the watch ended")
}

func main() {
	client, err := clientv3.New(clientv3.Config{Username: os.Args[1], Password: os.Args[2], Endpoints: os.Args[3:]})
	if err != nil {
		log.Fatal(err)
	}
	lease, err := client.Grant(context.Background(), leaseSeconds)
	if err != nil {
		log.Fatal(err)
	}
	go watch(client)
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		words := strings.Fields(input.Text())
		go func() {
			if value, err := run(client, lease.ID, words[1:]); err != nil {
				fmt.Println(words[0], "error", err)
			} else {
				fmt.Println(words[0], "ok", value)
			}
		}()
	}
}
