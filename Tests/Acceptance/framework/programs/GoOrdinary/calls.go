// The habits that make calls. Each begins them at a steady rate, whether or not the earlier ones have ended.
package main

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	chance "math/rand"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	// The watches follow these keys of all programs.
	watchedPrefix = "watched/"
	// The habit write-new puts its keys here, and the habit history follows them.
	newPrefix = "steady/"
	// Readers take these keys in turn. They exist where twins/clusters.py has written them.
	oldKeyCount = 300
	heavySize   = 100_000
	// A lease that has this many seconds outlasts the program.
	longTTL = 600
)

// A call returns the revision in the header of its response, or 0 if that says nothing of the keys.
type call func(ctx context.Context, number int) (int64, error)

type job struct {
	pause, deadline time.Duration
	call            call
	kind            string
	// If this is set, the records have the key of each call, and its beginning is noted too.
	key func(number int) string
	// Whether it leaves out the calls that a busy machine has made it miss, and does not begin them all at once.
	skipsMissed bool
}

var running sync.WaitGroup

var calls = map[string]func(*clientv3.Client) job{
	"write": func(client *clientv3.Client) job { return every(steadyPause(), put(client, watchedPrefix, 500)) },
	"heavy-write": func(client *clientv3.Client) job {
		pause := time.Second * heavySize / time.Duration(*megabytes*1_000_000)
		return every(pause, put(client, "heavy/", heavySize))
	},
	"read":       func(client *clientv3.Client) job { return every(steadyPause(), get(client)) },
	"renew-once": func(client *clientv3.Client) job { return every(2*steadyPause(), renewOnce(client)) },
	"lock":       func(client *clientv3.Client) job { return every(2*steadyPause(), contend(client)) },
	"backup":     func(client *clientv3.Client) job { return job{pause: 2 * time.Second, call: backUp(client)} },
	"write-new":  func(client *clientv3.Client) job { return atNewKeys("write", putInTxn(client)) },
	"read-new":   func(client *clientv3.Client) job { return atNewKeys("read", getNew(client)) },
}

func steadyPause() time.Duration { return time.Second / time.Duration(*rate) }

func every(pause time.Duration, call call) job {
	return job{pause: pause, deadline: *deadline, call: call}
}

func newKey(number int) string { return fmt.Sprint(newPrefix, *name, "/", number+1) }

func atNewKeys(kind string, call call) job {
	return job{pause: steadyPause(), deadline: *deadline, call: call, kind: kind, key: newKey, skipsMissed: true}
}

// named gives the records the name of the habit, unless the job has a kind of its own.
func (j job) named(habit string) job {
	if j.kind == "" {
		j.kind = habit
	}
	return j
}

func (j job) repeat(stop <-chan struct{}) {
	for number, next := 0, time.Now(); ; number, next = number+1, next.Add(j.nextPause()) {
		select {
		case <-stop:
			return
		case <-time.After(time.Until(next)):
			running.Add(1)
			go j.once(number)
		}
		if j.skipsMissed {
			next = next.Add(time.Since(next).Truncate(j.pause))
		}
	}
}

func (j job) nextPause() time.Duration {
	if *isRandom {
		return time.Duration(chance.ExpFloat64() * float64(j.pause))
	}
	return j.pause
}

func (j job) once(number int) {
	defer running.Done()
	ctx, began := lifetime, time.Now()
	if j.deadline > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, j.deadline)
		defer cancel()
	}
	key := ""
	if j.key != nil {
		key = j.key(number)
		noteSince(began, "attempt", key, 0, nil)
	}
	revision, err := j.call(ctx, number)
	noteSince(began, j.kind, key, revision, err)
}

// put overwrites a hundred keys with a value that does not compress.
func put(client *clientv3.Client, prefix string, size int) call {
	random := make([]byte, size)
	must(rand.Read(random))
	value := string(random)
	return func(ctx context.Context, number int) (int64, error) {
		response, err := client.Put(ctx, fmt.Sprint(prefix, *name, "/", number%100), value)
		if err != nil {
			return 0, err
		}
		return response.Header.Revision, nil
	}
}

// get reads keys that lie far from each other in the database, so that each read needs another page.
// Their values end with a checksum.
func get(client *clientv3.Client) call {
	return func(ctx context.Context, number int) (int64, error) {
		response, err := client.Get(ctx, fmt.Sprint("old/", number*37%oldKeyCount))
		if err != nil {
			return 0, err
		}
		for _, pair := range response.Kvs {
			end := len(pair.Value) - crc32.Size
			if end < 0 || crc32.ChecksumIEEE(pair.Value[:end]) != binary.BigEndian.Uint32(pair.Value[end:]) {
				return 0, fmt.Errorf("the value of %s is damaged", pair.Key)
			}
		}
		return response.Header.Revision, nil
	}
}

func putInTxn(client *clientv3.Client) call {
	value := strings.Repeat("v", 500)
	return func(ctx context.Context, number int) (int64, error) {
		key := newKey(number)
		always := clientv3.Compare(clientv3.ModRevision(key), ">", -1)
		response, err := client.Txn(ctx).If(always).Then(clientv3.OpPut(key, value)).Commit()
		if err != nil {
			return 0, err
		}
		return response.Header.Revision, nil
	}
}

func getNew(client *clientv3.Client) call {
	return func(ctx context.Context, number int) (int64, error) {
		response, err := client.Get(ctx, newKey(number))
		if err != nil {
			return 0, err
		}
		return response.Header.Revision, nil
	}
}

func renewOnce(client *clientv3.Client) call {
	lease := must(client.Grant(lifetime, longTTL)).ID
	return func(ctx context.Context, _ int) (int64, error) {
		_, err := client.KeepAliveOnce(ctx, lease)
		return 0, err
	}
}

// contend lets two sessions take and release a new mutex at once, so that one of them has to wait.
func contend(client *clientv3.Client) call {
	var sessions [2]*concurrency.Session
	for index := range sessions {
		sessions[index] = must(concurrency.NewSession(client, concurrency.WithTTL(longTTL)))
	}
	return func(ctx context.Context, number int) (int64, error) {
		results := make(chan error, len(sessions))
		for _, session := range sessions {
			go func(mutex *concurrency.Mutex) {
				err := mutex.Lock(ctx)
				if err == nil {
					err = mutex.Unlock(ctx)
				}
				results <- err
			}(concurrency.NewMutex(session, fmt.Sprint("lock/", *name, "/", number)))
		}
		// After a failure Lock cleans up without a deadline, so the call does not wait for it.
		for range sessions {
			select {
			case <-ctx.Done():
				return 0, ctx.Err()
			case err := <-results:
				if err != nil {
					return 0, err
				}
			}
		}
		return 0, nil
	}
}

func backUp(client *clientv3.Client) call {
	return func(ctx context.Context, _ int) (int64, error) {
		backup, err := client.Snapshot(ctx)
		if err == nil {
			defer backup.Close()
			_, err = io.Copy(io.Discard, backup)
		}
		return 0, err
	}
}
