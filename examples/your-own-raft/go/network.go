// This file simulates an unreliable network.

package raft

import (
	"math/rand/v2"
	"sync"
	"time"
)

// Network delivers RPCs between nodes, and drops, delays and reorders them.
type Network struct {
	mu    sync.Mutex
	disks []*Disk
	nodes []*Raft // nil for a crashed node
	cut   []bool
}

func NewNetwork(peers int) *Network {
	n := &Network{disks: make([]*Disk, peers), nodes: make([]*Raft, peers), cut: make([]bool, peers)}
	for node := range peers {
		n.disks[node] = NewDisk()
		n.Heal(node)
	}
	return n
}

func (n *Network) set(node int, rf *Raft, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.nodes[node], n.cut[node] = rf, cut
}

func (n *Network) Cut(node int) { n.set(node, n.nodes[node], true) }

func (n *Network) Crash(node int) {
	if rf := n.nodes[node]; rf != nil {
		n.set(node, nil, false)
		rf.Kill()
	}
}

// Heal restarts a crashed node, or reconnects a partitioned one.
func (n *Network) Heal(node int) {
	rf := n.nodes[node]
	if rf == nil {
		rf = Start(n, n.disks[node], node, len(n.nodes))
	}
	n.set(node, rf, false)
}

func delay() time.Duration {
	if rand.N(20) == 0 {
		return rand.N(300 * time.Millisecond)
	}
	return time.Millisecond + rand.N(9*time.Millisecond)
}

// deliver delays a message and returns its recipient, or nil if the message is dropped.
func (n *Network) deliver(from, to int) *Raft {
	time.Sleep(delay())
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cut[from] || n.cut[to] || rand.N(10) == 0 {
		return nil
	}
	return n.nodes[to]
}

func call[Args, Reply any](n *Network, from, to int, method func(*Raft, Args) Reply, args Args) (reply Reply, ok bool) {
	node := n.deliver(from, to)
	if node == nil {
		return reply, false
	}
	reply = method(node, args)
	return reply, n.deliver(to, from) != nil
}
