// This file tests the example Raft under crashes and partitions.

package raft

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

// TestBadNetwork performs RUNS runs (20 by default). Inside synctest the clock advances whenever all
// goroutines are blocked, so seconds of virtual time pass in milliseconds.
func TestBadNetwork(t *testing.T) {
	runs, _ := strconv.Atoi(os.Getenv("RUNS"))
	if runs == 0 {
		runs = 20
	}
	for run := range runs {
		t.Run(strconv.Itoa(run+1), func(t *testing.T) { synctest.Test(t, runWithFaults) })
	}
}

// runWithFaults proposes commands to every node that considers itself the leader, and crashes or partitions
// one node at a time, usually one that has just accepted a command.
func runWithFaults(t *testing.T) {
	const peers = 3
	network := NewNetwork(peers)
	command, victim := 0, 0
	for range 15 {
		time.Sleep(100*time.Millisecond + rand.N(600*time.Millisecond))
		next := rand.N(peers)
		for node, rf := range network.nodes {
			for range max(0, rand.N(10)-5) {
				if rf != nil && rf.Propose(fmt.Sprint("x=", command+1)) {
					command++
					next = node
				}
			}
		}
		time.Sleep(max(0, rand.N(60*time.Millisecond)-30*time.Millisecond))
		network.Heal(victim)
		victim = next
		if rand.N(2) == 0 {
			network.Crash(victim)
		} else {
			network.Cut(victim)
		}
	}
	check(t, network.nodes)
	for node := range peers {
		network.Crash(node)
	}
	time.Sleep(time.Second) // wait for the RPCs in flight
}

// check fails the test if two nodes have committed different entries at the same index.
func check(t *testing.T, nodes []*Raft) {
	var longest []Entry
	for node, rf := range nodes {
		if rf == nil {
			continue
		}
		committed := rf.Committed()
		for i := range min(len(longest), len(committed)) {
			if longest[i] != committed[i] {
				t.Errorf("index %d: node %d has committed %v, another %v", i+1, node, committed[i], longest[i])
				return
			}
		}
		if len(committed) > len(longest) {
			longest = committed
		}
	}
}
