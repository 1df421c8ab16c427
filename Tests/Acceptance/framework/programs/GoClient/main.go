// Writes every key once with etcd's Go client, and keeps leases alive, until standard input ends. A key whose
// version is above 1 was applied twice. It prints "ready" when it has begun, and at the end a report in JSON.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

type report struct {
	Acknowledged []string
	Errors       map[string]int
	// Of the longest write, in seconds.
	Longest float64
}

func main() {
	endpoints := flag.String("endpoints", "", "addresses between commas")
	prefix := flag.String("prefix", "once/", "of the keys")
	deadline := flag.Duration("deadline", 250*time.Millisecond, "of each write")
	writers := flag.Int("writers", 8, "how many write at once")
	leases := flag.Int("leases", 0, "how many leases of 5 s are kept alive")
	resets := flag.Int("resets", 0, "how many renewals and watches are made and ended first")
	flag.Parse()

	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(*endpoints, ",")})
	if err != nil {
		log.Fatal(err)
	}
	running, stop := context.WithCancel(context.Background())
	for i := 0; i < *leases; i++ {
		keepAlive(running, client)
	}
	if *resets > 0 {
		resetStreams(running, client, *resets)
	}

	found := report{Acknowledged: []string{}, Errors: map[string]int{}}
	var lock sync.Mutex
	var group sync.WaitGroup
	for writer := 0; writer < *writers; writer++ {
		group.Add(1)
		go func(writer int) {
			defer group.Done()
			for n := 0; running.Err() == nil; n++ {
				key := fmt.Sprintf("%s%d/%d", *prefix, writer, n)
				began := time.Now()
				err := write(client, key, n%2 == 1, *deadline)
				took := time.Since(began).Seconds()
				lock.Lock()
				if err == nil {
					found.Acknowledged = append(found.Acknowledged, key)
				} else {
					found.Errors[err.Error()]++
				}
				if took > found.Longest {
					found.Longest = took
				}
				lock.Unlock()
				time.Sleep(20 * time.Millisecond)
			}
		}(writer)
	}
	fmt.Println("ready")
	_, _ = io.Copy(io.Discard, os.Stdin)
	stop()
	group.Wait()
	if err := json.NewEncoder(os.Stdout).Encode(found); err != nil {
		log.Fatal(err)
	}
}

func write(client *clientv3.Client, key string, inTxn bool, deadline time.Duration) (err error) {
	call, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	if inTxn {
		_, err = client.Txn(call).Then(clientv3.OpPut(key, key)).Commit()
	} else {
		_, err = client.Put(call, key, key)
	}
	return err
}

// The client ends the stream of each such renewal and watch by a reset.
func resetStreams(running context.Context, client *clientv3.Client, count int) {
	lease, err := client.Grant(running, 600)
	if err != nil {
		log.Fatal(err)
	}
	for i := 0; i < count; i++ {
		if _, err := client.KeepAliveOnce(running, lease.ID); err != nil {
			log.Fatal(err)
		}
		watcher := clientv3.NewWatcher(client)
		if answer := <-watcher.Watch(running, fmt.Sprint(i), clientv3.WithCreatedNotify()); !answer.Created {
			log.Fatal("no watch: ", answer.Err())
		}
		_ = watcher.Close()
	}
}

func keepAlive(running context.Context, client *clientv3.Client) {
	lease, err := client.Grant(running, 5)
	if err != nil {
		log.Fatal(err)
	}
	answers, err := client.KeepAlive(running, lease.ID)
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for range answers {
		}
	}()
}
