// Begins Txns and linearizable Gets at a steady rate with etcd's Go client, until standard input ends. Each
// Txn writes a new key. It also keeps a lease, and watches the keys of all such programs. Both streams begin
// on the first endpoint. Whatever happens is printed at once, as a line of JSON.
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
	"go.etcd.io/etcd/pkg/transport"
)

const prefix = "steady/"

var (
	endpoints     = flag.String("endpoints", "", "URLs between commas")
	name          = flag.String("name", "", "sets its keys apart")
	rate          = flag.Int("rate", 10, "Txns a second, and as many Gets")
	deadline      = flag.Duration("deadline", 5*time.Second, "of each call")
	requireLeader = flag.Bool("require-leader", false, "watches as Kubernetes does")
	authority     = flag.String("cacert", "", "as for etcdctl")
	certificate   = flag.String("cert", "", "as for etcdctl")
	privateKey    = flag.String("key", "", "as for etcdctl")
	user          = flag.String("user", "", "as for etcdctl")

	background = context.Background()
	printing   sync.Mutex
)

// A record is described in clients/steady.py.
type record struct {
	Kind     string  `json:"kind"`
	Key      string  `json:"key,omitempty"`
	Revision int64   `json:"revision,omitempty"`
	Error    string  `json:"error,omitempty"`
	Began    float64 `json:"began,omitempty"`
	Ended    float64 `json:"ended"`
}

func main() {
	flag.Parse()
	urls := strings.Split(*endpoints, ",")
	client := connect(urls[0])
	keepLease(client)
	watch(client)
	client.SetEndpoints(urls...)
	go func() {
		number := 0
		for range time.Tick(time.Second / time.Duration(*rate)) {
			number++
			key := fmt.Sprint(prefix, *name, "/", number)
			go call(client, "write", key, write)
			go call(client, "read", key, read)
		}
	}()
	_, _ = io.Copy(io.Discard, os.Stdin)
}

func connect(url string) *clientv3.Client {
	config := clientv3.Config{Endpoints: []string{url}}
	// These are an apiserver's.
	config.DialKeepAliveTime, config.DialKeepAliveTimeout = 30*time.Second, 10*time.Second
	config.Username, config.Password, _ = strings.Cut(*user, ":")
	var err error
	if *authority != "" {
		files := transport.TLSInfo{TrustedCAFile: *authority, CertFile: *certificate, KeyFile: *privateKey}
		config.TLS, err = files.ClientConfig()
		check(err)
	}
	client, err := clientv3.New(config)
	check(err)
	return client
}

// An operation returns the revision in the header of its response.
type operation func(ctx context.Context, client *clientv3.Client, key string) (int64, error)

func write(ctx context.Context, client *clientv3.Client, key string) (int64, error) {
	always := clientv3.Compare(clientv3.ModRevision(key), ">", -1)
	response, err := client.Txn(ctx).If(always).Then(clientv3.OpPut(key, strings.Repeat("v", 500))).Commit()
	if err != nil {
		return 0, err
	}
	return response.Header.Revision, nil
}

func read(ctx context.Context, client *clientv3.Client, key string) (int64, error) {
	response, err := client.Get(ctx, key)
	if err != nil {
		return 0, err
	}
	return response.Header.Revision, nil
}

func call(client *clientv3.Client, kind, key string, run operation) {
	ctx, cancel := context.WithTimeout(background, *deadline)
	defer cancel()
	done := record{Kind: kind, Key: key, Began: now()}
	report(record{Kind: "attempt", Began: done.Began})
	var err error
	if done.Revision, err = run(ctx, client, key); err != nil {
		done.Error = err.Error()
	}
	report(done)
}

// keepLease returns when the stream of renewals is open.
func keepLease(client *clientv3.Client) {
	lease, err := client.Grant(background, 10)
	check(err)
	renewals, err := client.KeepAlive(background, lease.ID)
	check(err)
	<-renewals
	go func() {
		for range renewals {
			report(record{Kind: "renewal"})
		}
		report(record{Kind: "lost lease"})
	}()
}

// watch returns when the watch is created. One that the client gives up is made anew.
func watch(client *clientv3.Client) {
	ctx, next := background, int64(1)
	if *requireLeader {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	open := func() clientv3.WatchChan {
		return client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(next))
	}
	go func(responses clientv3.WatchChan) {
		for ; ; responses = open() {
			var cause error
			for response := range responses {
				cause = response.Err()
				for _, event := range response.Events {
					next = event.Kv.ModRevision + 1
					report(record{Kind: "event", Key: string(event.Kv.Key), Revision: event.Kv.ModRevision})
				}
			}
			report(record{Kind: "lost watch", Error: fmt.Sprint(cause)})
			time.Sleep(100 * time.Millisecond)
		}
	}(open())
}

func report(what record) {
	what.Ended = now()
	printing.Lock()
	defer printing.Unlock()
	check(json.NewEncoder(os.Stdout).Encode(what))
}

func now() float64 { return float64(time.Now().UnixMicro()) / 1e6 }

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
