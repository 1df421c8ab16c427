// The habits whose calls follow each other. The program gives none of them up.
package main

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	writerCount   = 8
	transferCount = 100
)

var series = map[string]func(client *clientv3.Client, stop <-chan struct{}){
	"write-once": func(client *clientv3.Client, stop <-chan struct{}) {
		for writer := 0; writer < writerCount; writer++ {
			prefix := fmt.Sprint(*oncePrefix, writer, "/")
			inBackground(func() { writeOnce(client, prefix, stop) })
		}
	},
	"transfers": transfer,
}

// writeOnce writes each key once, by a Put and by a Txn in turn. A key whose version is above 1 was
// applied twice.
func writeOnce(client *clientv3.Client, prefix string, stop <-chan struct{}) {
	for number := 0; ; number++ {
		key, began := fmt.Sprint(prefix, number), time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), *deadline)
		var err error
		if number%2 == 1 {
			_, err = client.Txn(ctx).Then(clientv3.OpPut(key, key)).Commit()
		} else {
			_, err = client.Put(ctx, key, key)
		}
		cancel()
		noteSince(began, "write-once", key, 0, err)
		select {
		case <-stop:
			return
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// transfer changes two keys with the STM, which reads the second at the revision of the first. It makes all
// its transfers, even if the input has ended.
func transfer(client *clientv3.Client, _ <-chan struct{}) {
	for number := 0; number < transferCount; number++ {
		began := time.Now()
		_, err := concurrency.NewSTM(client, func(stm concurrency.STM) error {
			from, to := stm.Get("from"), stm.Get("to")
			stm.Put("from", to)
			stm.Put("to", from)
			return nil
		})
		noteSince(began, "transfer", "", 0, err)
	}
}
