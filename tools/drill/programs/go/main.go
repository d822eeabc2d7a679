// A service on clientv3 that registers itself, caches a prefix and writes while it holds a lock.
// The optional argument is the kind of finding whose bug is enabled.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

const (
	ttlSeconds     = 10
	requestTimeout = 2 * time.Second
	retryDelay     = 500 * time.Millisecond
)

var bug string

func main() {
	if len(os.Args) > 1 {
		bug = os.Args[1]
	}
	client, err := clientv3.New(configure())
	if err != nil {
		log.Fatal(err)
	}
	go repeat("registration", client, register)
	go repeat("lock", client, lead)
	repeat("watch", client, cache)
}

// configure follows etcdctl's environment variables for TLS and auth.
func configure() clientv3.Config {
	config := clientv3.Config{Endpoints: strings.Split(os.Getenv("ETCD_ENDPOINTS"), ","), Logger: zap.NewNop()}
	config.Username, config.Password, _ = strings.Cut(os.Getenv("ETCDCTL_USER"), ":")
	if bug != "stuck-on-frozen-node" {
		config.DialKeepAliveTime, config.DialKeepAliveTimeout = 10*time.Second, requestTimeout
	}
	if authority, err := os.ReadFile(os.Getenv("ETCDCTL_CACERT")); err == nil {
		config.TLS = &tls.Config{RootCAs: x509.NewCertPool()}
		config.TLS.RootCAs.AppendCertsFromPEM(authority)
	}
	return config
}

func repeat(name string, client *clientv3.Client, task func(*clientv3.Client) error) {
	for {
		log.Printf("%s ended: %v", name, task(client))
		time.Sleep(retryDelay)
	}
}

func withTimeout() (context.Context, context.CancelFunc) {
	return context.WithTimeout(clientv3.WithRequireLeader(context.Background()), requestTimeout)
}

func newSession(client *clientv3.Client) (*concurrency.Session, error) {
	ctx, cancel := withTimeout()
	defer cancel()
	lease, err := client.Grant(ctx, ttlSeconds)
	if err != nil {
		return nil, err
	}
	return concurrency.NewSession(client, concurrency.WithLease(lease.ID), concurrency.WithTTL(ttlSeconds))
}

// register keeps the service's key until its lease is lost. The key contains the lease id, as in
// many service registries.
func register(client *clientv3.Client) error {
	session, err := newSession(client)
	if err != nil {
		return err
	}
	defer session.Orphan()
	ctx, cancel := withTimeout()
	defer cancel()
	key := "services/orders/" + strconv.FormatInt(int64(session.Lease()), 10)
	if _, err := client.Put(ctx, key, "10.0.0.1:8080", clientv3.WithLease(session.Lease())); err != nil {
		return err
	}
	log.Printf("registered %s", key)
	if bug == "registration-lost" {
		select {}
	}
	<-session.Done()
	return nil
}

// cache reads the prefix and then follows its changes until the watch fails.
func cache(client *clientv3.Client) error {
	readCtx, cancelRead := withTimeout()
	defer cancelRead()
	read, err := client.Get(readCtx, "config/", clientv3.WithPrefix())
	if err != nil {
		return err
	}
	log.Printf("read %d keys at revision %d", read.Count, read.Header.Revision)
	for {
		err := follow(client, read.Header.Revision)
		if bug != "busy-loop" || !errors.Is(err, rpctypes.ErrNoLeader) {
			return err
		}
	}
}

func follow(client *clientv3.Client, revision int64) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if bug != "stale-on-isolated-node" {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	options := []clientv3.OpOption{clientv3.WithPrefix()}
	if bug != "events-skipped" {
		options = append(options, clientv3.WithRev(revision+1))
	}
	for response := range client.Watch(ctx, "config/", options...) {
		if response.CompactRevision != 0 && bug == "compaction-ignored" {
			select {}
		}
		if err := response.Err(); err != nil {
			if response.CompactRevision == 0 && bug == "watch-not-resumed" {
				select {}
			}
			return err
		}
		for _, event := range response.Events {
			log.Printf("%s changed at revision %d", event.Kv.Key, event.Kv.ModRevision)
		}
	}
	return nil
}

// lead acquires the lock and writes once a second until the lock is lost.
func lead(client *clientv3.Client) error {
	session, err := newSession(client)
	if err != nil {
		return err
	}
	defer session.Close()
	mutex := concurrency.NewMutex(session, "locks/report")
	if err := mutex.Lock(clientv3.WithRequireLeader(session.Ctx())); err != nil {
		return err
	}
	log.Printf("acquired %s", mutex.Key())
	for {
		select {
		case <-session.Done():
			return nil
		default:
		}
		// The lock can be lost during this work, after it was checked.
		time.Sleep(time.Second)
		ctx, cancel := withTimeout()
		txn := client.Txn(ctx)
		if bug != "write-without-lock" {
			txn = txn.If(mutex.IsOwner())
		}
		response, err := txn.Then(clientv3.OpPut("report", time.Now().Format(time.RFC3339Nano))).Commit()
		cancel()
		if err == nil && !response.Succeeded {
			return nil
		}
	}
}
