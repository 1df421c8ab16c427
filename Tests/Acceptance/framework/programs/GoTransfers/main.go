// Changes two keys 100 times with the STM of etcd's Go client, which reads the second key at the revision of
// the first. Its arguments are the endpoints. It prints each error, and then the number of successes.
package main

import (
	"fmt"
	"log"
	"os"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

func main() {
	client, err := clientv3.New(clientv3.Config{Endpoints: os.Args[1:]})
	if err != nil {
		log.Fatal(err)
	}
	successes := 0
	for number := 0; number < 100; number++ {
		_, err := concurrency.NewSTM(client, func(stm concurrency.STM) error {
			from, to := stm.Get("from"), stm.Get("to")
			stm.Put("from", to)
			stm.Put("to", from)
			return nil
		})
		if err != nil {
			fmt.Println(err)
		} else {
			successes++
		}
	}
	fmt.Println(successes)
}
