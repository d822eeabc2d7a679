// Closed-loop load by etcd's own client, for `pnpm bench --against etcd`: each client sends its next
// request when the last one is answered. One JSON document on standard output says how it went.
//
// A client library spreads its requests over all the endpoints it is given, in turn.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// Shares no factor with the number of keys: all keys, in no order.
const stride = 7919

type result struct {
	Count               int     `json:"count"`
	Errors              int     `json:"errors"`
	OperationsPerSecond float64 `json:"operationsPerSecond"`
	P50Ms               float64 `json:"p50Ms"`
	P99Ms               float64 `json:"p99Ms"`
}

func main() {
	endpoints := flag.String("endpoints", "", "addresses, separated by commas")
	operation := flag.String("operation", "put", "put or get")
	clients := flag.Int("clients", 1, "requests at a time")
	clientsPerLibrary := flag.Int("share", 64, "clients that share the connections of one library")
	duration := flag.Duration("duration", 4*time.Second, "how long")
	valueBytes := flag.Int("value-bytes", 256, "of each put")
	keys := flag.Int("keys", 10000, "different keys")
	flag.Parse()

	libraries := make([]*clientv3.Client, (*clients+*clientsPerLibrary-1)/(*clientsPerLibrary))
	for i := range libraries {
		library, err := clientv3.New(clientv3.Config{
			Endpoints:   strings.Split(*endpoints, ","),
			DialTimeout: 10 * time.Second,
			Logger:      zap.NewNop(),
		})
		if err != nil {
			log.Fatalf("cannot connect to %s: %v", *endpoints, err)
		}
		defer library.Close()
		libraries[i] = library
	}
	value := strings.Repeat("x", *valueBytes)
	send := func(library *clientv3.Client, key string) error {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		if *operation == "get" {
			_, err := library.Get(ctx, key)
			return err
		}
		_, err := library.Put(ctx, key, value)
		return err
	}
	// Connections are made by the first requests, which don't count.
	for _, library := range libraries {
		for range strings.Split(*endpoints, ",") {
			if err := send(library, "key-00000000"); err != nil {
				log.Fatalf("cannot %s at %s: %v", *operation, *endpoints, err)
			}
		}
	}

	var next, errors atomic.Int64
	latencies := make([][]time.Duration, *clients)
	started := time.Now()
	until := started.Add(*duration)
	var group sync.WaitGroup
	for i := range latencies {
		group.Go(func() {
			for sent := time.Now(); sent.Before(until); sent = time.Now() {
				key := fmt.Sprintf("key-%08d", next.Add(stride)%int64(*keys))
				if err := send(libraries[i%len(libraries)], key); err != nil {
					errors.Add(1)
				} else {
					latencies[i] = append(latencies[i], time.Since(sent))
				}
			}
		})
	}
	group.Wait()
	seconds := time.Since(started).Seconds()

	all := slices.Concat(latencies...)
	slices.Sort(all)
	quantile := func(part float64) float64 {
		if len(all) == 0 {
			return 0
		}
		return all[min(len(all)-1, int(float64(len(all))*part))].Seconds() * 1000
	}
	if err := json.NewEncoder(os.Stdout).Encode(result{
		Count:               len(all),
		Errors:              int(errors.Load()),
		OperationsPerSecond: float64(len(all)) / seconds,
		P50Ms:               quantile(0.5),
		P99Ms:               quantile(0.99),
	}); err != nil {
		log.Fatal(err)
	}
}
