// Package kvraft stands in for the service of a later lab, which calls Make and owns applyCh.
package kvraft

import (
	"testing"

	"lab/labrpc"
	"lab/raft"
)

// start returns a leader that has committed and applied index 1, and its applyCh.
func start(t *testing.T, capacity int) (*raft.Raft, chan raft.ApplyMsg) {
	var nodes [3]*raft.Raft
	var applyCh chan raft.ApplyMsg
	for id := range nodes {
		var ends []*labrpc.ClientEnd
		for peer := range nodes {
			peer := peer
			ends = append(ends, &labrpc.ClientEnd{Server: func() interface{} { return nodes[peer] }})
		}
		applyCh = make(chan raft.ApplyMsg, capacity)
		nodes[id] = raft.Make(ends, id, raft.NewDisk(), applyCh)
		nodes[id].GetState()
		t.Cleanup(nodes[id].Kill)
	}
	nodes[2].Campaign()
	nodes[2].Commit(1)
	<-applyCh
	return nodes[2], applyCh
}

func TestServiceBug(t *testing.T) {
	rf, applyCh := start(t, 1)
	rf.Commit(2)
	if rf.TrySend(2) {
		t.Fatal("expected a full channel")
	}
	<-applyCh
	t.Fail()
}

func TestSkippedEntry(t *testing.T) {
	rf, _ := start(t, 1)
	rf.Send(3)
}

func TestRepeatedInSelect(t *testing.T) {
	rf, _ := start(t, 1)
	rf.TrySend(1)
}

func TestGroups(t *testing.T) {
	start(t, 1)
	start(t, 1)
	t.Fail()
}

func TestEarlySnapshot(t *testing.T) {
	rf, _ := start(t, 2)
	rf.Snapshot(1, nil)
	rf.Commit(2)
	rf.Commit(3)
}

func TestOverlappingSends(t *testing.T) {
	rf, _ := start(t, 2)
	rf.SendAround(2, 3)
	t.Fail()
}

func TestClosedChannel(t *testing.T) {
	rf, applyCh := start(t, 1)
	close(applyCh)
	rf.Send(2)
}

func TestDoubleUnlock(t *testing.T) {
	rf, _ := start(t, 1)
	rf.UnlockTwice()
}
