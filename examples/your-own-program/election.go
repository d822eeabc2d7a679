// Leader election among your own processes. Start this in two terminals:
// when the leader exits, the other process takes over.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc"
)

var endpoints = []string{"127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if list := os.Getenv("ETCD_ENDPOINTS"); list != "" {
		endpoints = strings.Split(list, ",")
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: endpoints,
		// Pings detect a node that has stopped responding without closing its connections.
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: 5 * time.Second,
		// gRPC would otherwise use https_proxy for nodes on other hosts.
		DialOptions: []grpc.DialOption{grpc.WithNoProxy()},
	})
	if err != nil {
		log.Fatal(err)
	}
	for ctx.Err() == nil {
		log.Print(lead(ctx, client))
	}
}

// lead campaigns for leadership, holds it, and returns the reason why it ended.
func lead(ctx context.Context, client *clientv3.Client) error {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(10))
	if err != nil {
		return err
	}
	defer session.Close()
	log.Print("campaigning")
	err = concurrency.NewElection(session, "boss").Campaign(ctx, fmt.Sprint("process ", os.Getpid()))
	for err == nil {
		log.Print("leading")
		select {
		case <-time.After(time.Second):
		case <-session.Done():
			err = fmt.Errorf("the lease expired: another process may be the leader")
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	return err
}
