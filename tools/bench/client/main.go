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
	"io"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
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

// compareAndSwap returns a function that updates a key as Kubernetes updates an object: the
// transaction puts the value if the key has the expected revision, and reads the key otherwise.
func compareAndSwap(etcdClient *clientv3.Client, key, value string) func(context.Context) error {
	var revision int64
	return func(ctx context.Context) error {
		for {
			response, err := etcdClient.Txn(ctx).
				If(clientv3.Compare(clientv3.ModRevision(key), "=", revision)).
				Then(clientv3.OpPut(key, value)).
				Else(clientv3.OpGet(key)).
				Commit()
			if err != nil {
				return err
			}
			if response.Succeeded {
				revision = response.Header.Revision
				return nil
			}
			revision = response.Responses[0].GetResponseRange().Kvs[0].ModRevision
		}
	}
}

// lockAndUnlock returns a function that takes and releases a mutex.
func lockAndUnlock(mutex *concurrency.Mutex) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := mutex.Lock(ctx); err != nil {
			return err
		}
		return mutex.Unlock(ctx)
	}
}

func main() {
	endpoints := flag.String("endpoints", "", "comma-separated server addresses")
	operation := flag.String("operation", "put", "put, get, cas, lock, get-all or backup")
	clients := flag.Int("clients", 1, "number of concurrent workers")
	workersPerClient := flag.Int("share", 64, "number of workers that share one etcd client")
	duration := flag.Duration("duration", 4*time.Second, "duration of the load")
	valueBytes := flag.Int("value-bytes", 256, "size of each value")
	keys := flag.Int("keys", 10000, "number of distinct keys")
	flag.Parse()

	etcdClients := make([]*clientv3.Client, (*clients+*workersPerClient-1)/(*workersPerClient))
	sessions := make([]*concurrency.Session, len(etcdClients))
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
		if *operation == "lock" {
			if sessions[i], err = concurrency.NewSession(etcdClient); err != nil {
				log.Fatalf("cannot grant a lease at %s: %v", *endpoints, err)
			}
			defer sessions[i].Close()
		}
	}
	value := strings.Repeat("x", *valueBytes)
	if *operation == "cas" {
		// Without the keys of the previous round, each worker's first comparison succeeds too.
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		if _, err := etcdClients[0].Delete(ctx, "cas-", clientv3.WithPrefix()); err != nil {
			log.Fatalf("cannot delete at %s: %v", *endpoints, err)
		}
	}
	var next atomic.Int64
	nextKey := func() string { return fmt.Sprintf("key-%08d", next.Add(stride)%int64(*keys)) }
	workers := make([]func(context.Context) error, *clients)
	for i := range workers {
		etcdClient := etcdClients[i%len(etcdClients)]
		// Each worker swaps or locks its own key, so that it never waits for another.
		ownKey := fmt.Sprintf("%s-%08d", *operation, i)
		switch *operation {
		case "put":
			workers[i] = func(ctx context.Context) error {
				_, err := etcdClient.Put(ctx, nextKey(), value)
				return err
			}
		case "get":
			workers[i] = func(ctx context.Context) error {
				_, err := etcdClient.Get(ctx, nextKey())
				return err
			}
		case "get-all":
			workers[i] = func(ctx context.Context) error {
				_, err := etcdClient.Get(ctx, "key-", clientv3.WithPrefix())
				return err
			}
		case "backup":
			workers[i] = func(ctx context.Context) error {
				backup, err := etcdClient.Snapshot(ctx)
				if err != nil {
					return err
				}
				defer backup.Close()
				_, err = io.Copy(io.Discard, backup)
				return err
			}
		case "cas":
			workers[i] = compareAndSwap(etcdClient, ownKey, value)
		case "lock":
			workers[i] = lockAndUnlock(concurrency.NewMutex(sessions[i%len(sessions)], ownKey))
		default:
			log.Fatalf("expected the operation put, get, cas, lock, get-all or backup, got %s", *operation)
		}
	}
	send := func(worker int) error {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		return workers[worker](ctx)
	}
	// The first requests open the connections and are not measured.
	for i := range etcdClients {
		for range strings.Split(*endpoints, ",") {
			if err := send(i); err != nil {
				log.Fatalf("cannot %s at %s: %v", *operation, *endpoints, err)
			}
		}
	}

	var group sync.WaitGroup
	var errors atomic.Int64
	var firstError string
	latencies := make([][]time.Duration, *clients)
	started := time.Now()
	until := started.Add(*duration)
	for i := range latencies {
		group.Go(func() {
			for sent := time.Now(); sent.Before(until); sent = time.Now() {
				if err := send(i); err != nil {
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
