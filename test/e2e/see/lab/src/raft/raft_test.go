package raft

import "testing"

// led returns a cluster in which node 0 leads, and has compacted two of its three entries.
func led(bug string) *cluster {
	c := newCluster(bug)
	c.nodes[0].campaign()
	for command := 1; command <= 3; command++ {
		c.commit(0, command)
	}
	c.nodes[0].Snapshot(2, nil)
	return c
}

func TestCorrect(t *testing.T) {
	c := led("")
	c.commit(0, 4)
	c.start(0)
	c.nodes[0].campaign()
	c.commit(0, 5)
}

func TestBlindVote(t *testing.T) {
	c := led("votes blindly")
	c.isCutOff[2] = true
	c.nodes[0].Start(4)
	c.nodes[1].campaign()
}

func TestLostVote(t *testing.T) {
	led("forgets the vote").start(1)
}

func TestDeposedLeader(t *testing.T) {
	c := led("")
	c.nodes[1].campaign()
	c.nodes[0].replicate(3)
}

func TestAppliedTwice(t *testing.T) {
	c := led("")
	c.nodes[0].Lock()
	c.nodes[0].fed--
	c.nodes[0].Unlock()
	c.commit(0, 4)
}

func TestElection(t *testing.T) {
	newCluster("").nodes[0].campaign()
}

func TestUnlockedChange(t *testing.T) {
	c := led("")
	c.nodes[1].observe(2)
	c.nodes[1].replicate(3)
}

func TestPanic(t *testing.T) {
	led("").nodes[0].Start(nil)
}

// TestDeadlock never ends. It runs only when it is selected, because TestPanic ends the process.
func TestDeadlock(t *testing.T) {
	rf := led("").nodes[0]
	rf.out = make(chan ApplyMsg)
	rf.Start(4)
	rf.Start(5)
	go rf.replicate(3)
	<-rf.out
	rf.GetState()
}
