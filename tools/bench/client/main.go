// A closed-loop load generator for `pnpm bench`, built on etcd's Go client. Each worker sends its next
// request when it receives the previous response. The result is one JSON document on standard output.
//
// Each etcd client distributes its requests over all endpoints round-robin.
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

// The stride is coprime with the number of keys, so every key is visited, in scattered order.
const stride = 7919

type result struct {
	Count               int     `json:"count"`
	Errors              int     `json:"errors"`
	FirstError          string  `json:"firstError,omitempty"`
	OperationsPerSecond float64 `json:"operationsPerSecond"`
	P50Ms               float64 `json:"p50Ms"`
	P99Ms               float64 `json:"p99Ms"`
}

func main() {
	endpoints := flag.String("endpoints", "", "comma-separated server addresses")
	operation := flag.String("operation", "put", "put or get")
	clients := flag.Int("clients", 1, "number of concurrent workers")
	workersPerClient := flag.Int("share", 64, "number of workers that share one etcd client")
	duration := flag.Duration("duration", 4*time.Second, "duration of the load")
	valueBytes := flag.Int("value-bytes", 256, "size of each value")
	keys := flag.Int("keys", 10000, "number of distinct keys")
	flag.Parse()

	etcdClients := make([]*clientv3.Client, (*clients+*workersPerClient-1)/(*workersPerClient))
	for i := range etcdClients {
		etcdClient, err := clientv3.New(clientv3.Config{
			Endpoints:   strings.Split(*endpoints, ","),
			DialTimeout: 10 * time.Second,
			Logger:      zap.NewNop(),
		})
		if err != nil {
			log.Fatalf("cannot connect to %s: %v", *endpoints, err)
		}
		defer etcdClient.Close()
		etcdClients[i] = etcdClient
	}
	value := strings.Repeat("x", *valueBytes)
	send := func(etcdClient *clientv3.Client, key string) error {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		if *operation == "get" {
			_, err := etcdClient.Get(ctx, key)
			return err
		}
		_, err := etcdClient.Put(ctx, key, value)
		return err
	}
	// The first requests open the connections and are not measured.
	for _, etcdClient := range etcdClients {
		for range strings.Split(*endpoints, ",") {
			if err := send(etcdClient, "key-00000000"); err != nil {
				log.Fatalf("cannot %s at %s: %v", *operation, *endpoints, err)
			}
		}
	}

	var next, errors atomic.Int64
	var firstError string
	latencies := make([][]time.Duration, *clients)
	started := time.Now()
	until := started.Add(*duration)
	var group sync.WaitGroup
	for i := range latencies {
		group.Go(func() {
			for sent := time.Now(); sent.Before(until); sent = time.Now() {
				key := fmt.Sprintf("key-%08d", next.Add(stride)%int64(*keys))
				if err := send(etcdClients[i%len(etcdClients)], key); err != nil {
					if errors.Add(1) == 1 {
						firstError = err.Error()
					}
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
		FirstError:          firstError,
		OperationsPerSecond: float64(len(all)) / seconds,
		P50Ms:               quantile(0.5),
		P99Ms:               quantile(0.99),
	}); err != nil {
		log.Fatal(err)
	}
}
