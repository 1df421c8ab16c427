// Does with etcd's Go client what `swift-client ENDPOINT use WORK COUNT` does, and prints the same number.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	recipe "go.etcd.io/etcd/client/v3/experimental/recipes"
)

const prefix = "/small/"

var ctx = context.Background()

func main() {
	client := must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:2]}))
	work, count, done := os.Args[2], must(strconv.Atoi(os.Args[3])), 0
	switch work {
	case "lists":
		done = len(must(client.Get(ctx, prefix, clientv3.WithPrefix())).Kvs)
	case "view":
		state := map[string][]byte{}
		for _, pair := range must(client.Get(ctx, prefix, clientv3.WithPrefix())).Kvs {
			state[string(pair.Key)] = pair.Value
		}
		done = len(state)
	case "history":
		for update := range client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(1)) {
			if done = min(count, done+len(update.Events)); done == count {
				break
			}
		}
	default:
		for ; done < count; done++ {
			once(client, work)
		}
	}
	fmt.Println(done)
}

func once(client *clientv3.Client, work string) {
	switch work {
	case "puts":
		must(client.Put(ctx, "key", "value"))
	case "gets":
		must(client.Get(ctx, "key"))
	case "locks":
		session := must(concurrency.NewSession(client))
		must(0, concurrency.NewMutex(session, "lock").Lock(ctx))
		must(0, session.Close())
	case "queue":
		queue := recipe.NewQueue(client, "queue")
		must(0, queue.Enqueue("item"))
		must(queue.Dequeue())
	}
}

func must[Value any](value Value, err error) Value {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
