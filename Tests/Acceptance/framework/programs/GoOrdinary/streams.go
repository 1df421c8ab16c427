// The habits that keep streams open. Each returns when its streams are open.
package main

import (
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var streams = map[string]func(*clientv3.Client){
	"session": keepSession,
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
func keepSession(client *clientv3.Client) {
	renewals := must(client.KeepAlive(lifetime, must(client.Grant(lifetime, *ttl)).ID))
	<-renewals
	go func() {
		for range renewals {
			note("renewal", "", 0, nil)
		}
		note("lost lease", "", 0, nil)
	}()
}

// watch follows a prefix from now on. A watch that the client gives up is made anew a second later.
func watch(client *clientv3.Client, id, prefix string) {
	ctx := lifetime
	if *requiresLeader {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	open := func() clientv3.WatchChan {
		return clientv3.NewWatcher(client).Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	}
	go func(responses clientv3.WatchChan) {
		for ; ; responses = open() {
			note("lost watch", id, 0, follow(id, responses))
			time.Sleep(time.Second)
		}
	}(open())
}

// follow notes the responses to a watch, and returns why it has ended.
func follow(id string, responses clientv3.WatchChan) (cause error) {
	for response := range responses {
		switch cause = response.Err(); {
		case cause != nil:
		case response.Created:
			note("created", id, response.Header.Revision, nil)
		case len(response.Events) == 0:
			note("progress", id, response.Header.Revision, nil)
		}
		for _, event := range response.Events {
			note("event", id, event.Kv.ModRevision, nil)
		}
	}
	return cause
}
