// An ordinary program with etcd's Go client 3.5. Its arguments are its habits, which calls.go, series.go and
// streams.go define. It opens its streams on the first endpoint, and reports "ready". Its calls begin with
// the first line of standard input, and it stops when that input ends. Whatever it sees is printed as a line
// of JSON.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"io"
	"log"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

var (
	endpoints      = flag.String("endpoints", "", "URLs between commas")
	name           = flag.String("name", "", "sets its keys apart")
	deadline       = flag.Duration("deadline", 5*time.Second, "of each call; 0 means none")
	attempts       = flag.Uint("attempts", 100, "MaxUnaryRetries")
	requiresLeader = flag.Bool("require-leader", false, "watches as Kubernetes does")
	watches        = flag.Int("watches", 1, "of each kind, each on a stream of its own")
	ttl            = flag.Int64("ttl", 10, "of its session, in seconds")
	rate           = flag.Int("rate", 5, "writes a second, as many reads, and half as many renewals and locks")
	isRandom       = flag.Bool("at-random", false, "draws the times of its calls, at the same rates")
	megabytes      = flag.Int("megabytes", 10, "a second, of the heavy writer")
	oncePrefix     = flag.String("prefix", "once/", "of the keys of write-once")
	leases         = flag.Int("leases", 0, "that the habit of this name keeps alive")
	resets         = flag.Int("resets", 0, "the renewals and watches that the habit of this name makes and ends")
	isPatient      = flag.Bool("default-backoff", false, "pauses ever longer between its attempts to connect")
	pings          = flag.Bool("keepalive", false, "pings as an apiserver does")
	login          = flag.String("user", "", "NAME:PASSWORD")
	files          transport.TLSInfo

	// This is cancelled when the program gives up its last calls.
	lifetime, giveUp = context.WithCancel(context.Background())
	output           = log.New(os.Stdout, "", 0)
)

// This is longer than etcd's request timeout, so only a call that has no end is given up.
const lastWait = 8 * time.Second

func main() {
	flag.StringVar(&files.TrustedCAFile, "cacert", "", "the authority of the servers")
	flag.StringVar(&files.CertFile, "cert", "", "its certificate")
	flag.StringVar(&files.KeyFile, "key", "", "the key of its certificate")
	flag.Parse()
	urls := strings.Split(*endpoints, ",")
	client := must(clientv3.New(configuration(urls[0])))
	var jobs []func(stop <-chan struct{})
	for _, habit := range flag.Args() {
		if open, isStream := streams[habit]; isStream {
			open(client)
		} else if run, isSeries := series[habit]; isSeries {
			jobs = append(jobs, func(stop <-chan struct{}) { run(client, stop) })
		} else {
			jobs = append(jobs, calls[habit](client).named(habit).repeat)
		}
	}
	client.SetEndpoints(urls...)
	note("ready", "", 0, nil)

	input := bufio.NewReader(os.Stdin)
	must(input.ReadString('\n'))
	stop := make(chan struct{})
	for _, each := range jobs {
		each := each
		inBackground(func() { each(stop) })
	}
	must(io.Copy(io.Discard, input))
	close(stop)
	time.AfterFunc(lastWait, giveUp)
	running.Wait()
}

// inBackground runs work that the program waits for before it ends.
func inBackground(work func()) {
	running.Add(1)
	go func() {
		defer running.Done()
		work()
	}()
}

func configuration(url string) clientv3.Config {
	// By default the pause before a reconnection grows, and chance decides over seconds of an outage.
	pauses := backoff.Config{BaseDelay: 300 * time.Millisecond, Multiplier: 1, MaxDelay: time.Second}
	reconnecting := grpc.ConnectParams{Backoff: pauses, MinConnectTimeout: 20 * time.Second}
	config := clientv3.Config{
		Endpoints:       []string{url},
		MaxUnaryRetries: *attempts,
		Logger:          zap.NewNop(),
	}
	if !*isPatient {
		config.DialOptions = []grpc.DialOption{grpc.WithConnectParams(reconnecting)}
	}
	if *pings {
		config.DialKeepAliveTime, config.DialKeepAliveTimeout = 30*time.Second, 10*time.Second
	}
	config.Username, config.Password, _ = strings.Cut(*login, ":")
	if !files.Empty() {
		config.TLS = must(files.ClientConfig())
	}
	return config
}

// note prints a record, as clients/steady.py describes it.
func note(kind, key string, revision int64, err error) {
	noteSince(time.Now(), kind, key, revision, err)
}

func noteSince(began time.Time, kind, key string, revision int64, err error) {
	seconds := func(at time.Time) float64 { return float64(at.UnixMicro()) / 1e6 }
	record := map[string]any{
		"kind": kind, "key": key, "revision": revision, "began": seconds(began), "ended": seconds(time.Now()),
	}
	if err != nil {
		record["error"] = err.Error()
	}
	output.Print(string(must(json.Marshal(record))))
}

func must[Value any](value Value, err error) Value {
	if err != nil {
		log.Panic(err)
	}
	return value
}
