// One node of a hashicorp/raft cluster for `pnpm bench --embedded`, with file snapshots and the TCP
// transport: `hashicorp tuned|json|default ID ADDRESSES DIRECTORY`. It speaks the protocol of
// ../worker.mjs on standard input and output.
package main

import (
	"encoding/binary"
	"encoding/json"
	"io"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	wal "github.com/hashicorp/raft-wal"
)

// counter counts the bytes of its commands.
type counter struct{ total uint64 }

// In this mode, a tuned node encodes and decodes its commands, which a definition also has to do.
var usesJSON = os.Args[1] == "json"

type command struct {
	Data string `json:"data"`
}

func (c *counter) Apply(entry *raft.Log) any {
	if usesJSON {
		var decoded command
		if err := json.Unmarshal(entry.Data, &decoded); err != nil {
			return err
		}
		c.total += uint64(len(decoded.Data))
		return c.total
	}
	c.total += uint64(len(entry.Data))
	return c.total
}

func (c *counter) Snapshot() (raft.FSMSnapshot, error) { return snapshot(c.total), nil }

func (c *counter) Restore(source io.ReadCloser) error {
	return binary.Read(source, binary.BigEndian, &c.total)
}

type snapshot uint64

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := binary.Write(sink, binary.BigEndian, uint64(s)); err != nil {
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

type logStore interface {
	raft.LogStore
	raft.StableStore
}

// configure applies the named configuration, and returns its store and the size of its log cache.
func configure(name string, config *raft.Config, directory string) (logStore, int) {
	if name == "default" {
		// Consul and Nomad use this store with a cache of this size.
		return must(raftboltdb.NewBoltStore(filepath.Join(directory, "raft.db"))), 512
	}
	config.BatchApplyCh = true
	config.MaxAppendEntries = 1024
	return must(wal.Open(directory)), 8192
}

func start(configuration string, id int, addresses []string, directory string) *raft.Raft {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(strconv.Itoa(id))
	config.LogOutput = io.Discard
	snapshots := must(raft.NewFileSnapshotStore(directory, 2, io.Discard))
	store, cachedEntries := configure(configuration, config, directory)
	logs := must(raft.NewLogCache(cachedEntries, store))
	transport := must(raft.NewTCPTransport(addresses[id-1], nil, 3, 10*time.Second, io.Discard))
	node := must(raft.NewRaft(config, &counter{}, logs, store, snapshots, transport))
	var members raft.Configuration
	for at, address := range addresses {
		server := raft.Server{ID: raft.ServerID(strconv.Itoa(at + 1)), Address: raft.ServerAddress(address)}
		members.Servers = append(members.Servers, server)
	}
	if err := node.BootstrapCluster(members).Error(); err != nil && err != raft.ErrCantBootstrap {
		log.Fatal(err)
	}
	return node
}

type load struct {
	InFlight     int
	Seconds      float64
	CommandBytes int
}

func run(node *raft.Raft, load load) map[string]any {
	var group sync.WaitGroup
	var mutex sync.Mutex
	var latencies []float64
	errors := []string{}
	begin := time.Now()
	for range load.InFlight {
		group.Go(func() {
			var own []float64
			var failed []string
			encoded := make([]byte, load.CommandBytes)
			data := strings.Repeat("x", load.CommandBytes-len(`{"data":""}`))
			for time.Since(begin).Seconds() < load.Seconds {
				sent := time.Now()
				if usesJSON {
					encoded = must(json.Marshal(command{data}))
				}
				if err := node.Apply(encoded, 0).Error(); err != nil {
					failed = append(failed, err.Error())
					break
				}
				own = append(own, time.Since(sent).Seconds()*1000)
			}
			mutex.Lock()
			defer mutex.Unlock()
			latencies = append(latencies, own...)
			errors = append(errors, failed...)
		})
	}
	group.Wait()
	result := map[string]any{
		"isLeader": node.State() == raft.Leader,
		"count":    len(latencies),
		"errors":   errors,
		"seconds":  time.Since(begin).Seconds(),
	}
	if len(latencies) > 0 {
		slices.Sort(latencies)
		result["p50Ms"] = latencies[len(latencies)/2]
		result["p99Ms"] = latencies[len(latencies)*99/100]
	}
	return result
}

func main() {
	node := start(os.Args[1], must(strconv.Atoi(os.Args[2])), strings.Split(os.Args[3], ","), os.Args[4])
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var next load
		if input.Decode(&next) != nil || output.Encode(run(node, next)) != nil {
			return
		}
	}
}
