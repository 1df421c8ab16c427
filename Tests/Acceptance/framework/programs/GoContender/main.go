// Takes the lock, stands for the election and registers itself beside swift-client's contenders, with the
// recipes of etcd's Go client, and prints the same lines. Its argument is a list of endpoints.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"sort"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/clientv3/naming/endpoints"
)

const pause = 100 * time.Millisecond

func main() {
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Args[1], ",")})
	check(err)
	session, err := concurrency.NewSession(client)
	check(err)
	service, err := endpoints.NewManager(client, "service")
	check(err)
	ctx := context.Background()
	check(service.AddEndpoint(ctx, "service/go", endpoints.Endpoint{Addr: "go"}))

	go contend(session, "lock", func() error { return concurrency.NewMutex(session, "lock").Lock(ctx) })
	go contend(session, "election", func() error {
		return concurrency.NewElection(session, "election").Campaign(ctx, "go")
	})
	for range time.Tick(2 * pause) {
		found, _ := service.List(ctx)
		addresses := []string{}
		for _, each := range found {
			addresses = append(addresses, each.Addr)
		}
		sort.Strings(addresses)
		fmt.Println("addresses go", strings.Join(addresses, " "))
	}
}

func contend(session *concurrency.Session, thing string, acquire func() error) {
	key := fmt.Sprintf("%s/%x", thing, session.Lease())
	for range time.Tick(pause) {
		if acquire() != nil {
			continue
		}
		fmt.Println("begin go", thing)
		time.Sleep(pause)
		fmt.Println("end go", thing)
		// Unlike Resign, a deletion can be repeated after an error.
		for {
			if _, err := session.Client().Delete(context.Background(), key); err == nil {
				break
			}
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
