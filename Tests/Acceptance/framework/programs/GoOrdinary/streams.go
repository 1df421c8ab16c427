// The habits that keep streams open. Each returns when its streams are open.
package main

import (
	"context"
	"fmt"
	"log"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var streams = map[string]func(*clientv3.Client){
	"session": func(client *clientv3.Client) { keepSession(client, *ttl) },
	"leases": func(client *clientv3.Client) {
		for number := 0; number < *leases; number++ {
			keepSession(client, 5)
		}
	},
	"resets":  resetStreams,
	"history": followHistory,
	"watch": func(client *clientv3.Client) {
		for number := 0; number < *watches; number++ {
			watch(client, fmt.Sprint("watch/", number), watchedPrefix)
		}
	},
	// As a program does that publishes a setting, it writes a key and then watches it. No event follows.
	"quiet-watch": func(client *clientv3.Client) {
		for number := 0; number < *watches; number++ {
			key := fmt.Sprint("quiet/", *name, "/", number)
			must(client.Put(lifetime, key, ""))
			watch(client, fmt.Sprint("quiet-watch/", number), key)
		}
	},
}

// keepSession does what concurrency.Session does, which would not show the renewals.
func keepSession(client *clientv3.Client, ttl int64) {
	renewals := must(client.KeepAlive(lifetime, must(client.Grant(lifetime, ttl)).ID))
	<-renewals
	go func() {
		for range renewals {
			note("renewal", "", 0, nil)
		}
		note("lost lease", "", 0, nil)
	}()
}

// resetStreams makes renewals and watches whose streams the client ends by a reset.
func resetStreams(client *clientv3.Client) {
	for number, lease := 0, clientv3.NoLease; number < *resets; number++ {
		if lease == clientv3.NoLease {
			lease = must(client.Grant(lifetime, longTTL)).ID
		}
		must(client.KeepAliveOnce(lifetime, lease))
		watcher := clientv3.NewWatcher(client)
		response := <-watcher.Watch(lifetime, fmt.Sprint(number), clientv3.WithCreatedNotify())
		if !response.Created {
			log.Panic("no watch: ", response.Err())
		}
		_ = watcher.Close()
	}
}

func watchContext() context.Context {
	if *requiresLeader {
		return clientv3.WithRequireLeader(lifetime)
	}
	return lifetime
}

// followHistory notes each new key of all programs, from the first revision on. A watch that the client
// gives up is made anew where it was.
func followHistory(client *clientv3.Client) {
	next := int64(1)
	open := func() clientv3.WatchChan {
		return client.Watch(watchContext(), newPrefix, clientv3.WithPrefix(), clientv3.WithRev(next))
	}
	go func(responses clientv3.WatchChan) {
		for ; ; responses = open() {
			var cause error
			for response := range responses {
				cause = response.Err()
				for _, event := range response.Events {
					next = event.Kv.ModRevision + 1
					note("event", string(event.Kv.Key), event.Kv.ModRevision, nil)
				}
			}
			note("lost watch", "", 0, cause)
			time.Sleep(100 * time.Millisecond)
		}
	}(open())
}

// watch follows a prefix from now on. A watch that the client gives up is made anew a second later.
func watch(client *clientv3.Client, id, prefix string) {
	ctx := watchContext()
	open := func() clientv3.WatchChan {
		return clientv3.NewWatcher(client).Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	}
	go func(responses clientv3.WatchChan) {
		for ; ; responses = open() {
			compactRevision, cause := follow(id, responses)
			note("lost watch", id, compactRevision, cause)
			time.Sleep(time.Second)
		}
	}(open())
}

// follow notes the responses to a watch, and returns why it has ended.
func follow(id string, responses clientv3.WatchChan) (compactRevision int64, cause error) {
	for response := range responses {
		switch cause = response.Err(); {
		case cause != nil:
			compactRevision = response.CompactRevision
		case response.Created:
			note("created", id, response.Header.Revision, nil)
		case len(response.Events) == 0:
			note("progress", id, response.Header.Revision, nil)
		}
		for _, event := range response.Events {
			note("event", id, event.Kv.ModRevision, nil)
		}
	}
	return compactRevision, cause
}
