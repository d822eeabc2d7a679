// Package raft is a minimal Raft in the style of a course lab: a struct, a mutex, and RPCs over a lossy
// network. The environment variable BUG enables one of the classic bugs in bugs.go.
package raft

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

const (
	heartbeat  = 50 * time.Millisecond
	entriesMax = 2 // per AppendEntries request
)

type Role string

const (
	Follower  Role = "follower"
	Candidate Role = "candidate"
	Leader    Role = "leader"
	Dead      Role = "dead"
)

type Entry struct {
	Term    int
	Command string
}

type Raft struct {
	mu      sync.Mutex
	see     *See
	network *Network
	disk    *Disk
	me      int
	peers   int

	role            Role
	currentTerm     int
	votedFor        int     // -1 if the node has not voted in this term
	log             []Entry // log[0] is a placeholder, so that the first entry has index 1
	commitIndex     int
	timerStart      time.Time
	electionTimeout time.Duration

	nextIndex  []int
	matchIndex []int
}

// Disk holds the persistent state, which survives a crash.
type Disk struct {
	currentTerm int
	votedFor    int
	log         []Entry
}

func NewDisk() *Disk { return &Disk{votedFor: -1, log: make([]Entry, 1)} }

func Start(network *Network, disk *Disk, me, peers int) *Raft {
	rf := &Raft{see: NewSee(me, peers), network: network, disk: disk, me: me, peers: peers, role: Follower}
	rf.mu.Lock()
	defer rf.unlock()
	rf.currentTerm, rf.votedFor, rf.log = disk.currentTerm, disk.votedFor, disk.log
	if bug("forgets-vote") {
		rf.votedFor = -1
	}
	rf.resetElectionTimer()
	go rf.tick()
	return rf
}

// unlock reports the state and releases the mutex. Every change is made under the mutex, so none is missed.
func (rf *Raft) unlock() {
	rf.see.State(rf.role, rf.currentTerm, rf.votedFor, rf.commitIndex, 1, rf.log[1:])
	rf.mu.Unlock()
}

func (rf *Raft) Kill() {
	rf.mu.Lock()
	defer rf.unlock()
	rf.role = Dead
}

// Propose appends a command to the log. It returns false if this node is not the leader.
func (rf *Raft) Propose(command string) bool {
	rf.mu.Lock()
	defer rf.unlock()
	if rf.role != Leader {
		return false
	}
	rf.log = append(rf.log, Entry{rf.currentTerm, command})
	rf.persist()
	rf.replicate()
	return true
}

// Committed returns the entries that a state machine may apply.
func (rf *Raft) Committed() []Entry {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return slices.Clone(rf.log[1:min(rf.commitIndex+1, len(rf.log))])
}

func (rf *Raft) persist() {
	*rf.disk = Disk{rf.currentTerm, rf.votedFor, rf.log}
}

func (rf *Raft) resetElectionTimer() {
	rf.timerStart = time.Now()
	rf.electionTimeout = 3*heartbeat + rand.N(4*heartbeat)
}

func (rf *Raft) becomeFollower(term int) {
	if term > rf.currentTerm {
		rf.currentTerm, rf.votedFor = term, -1
		rf.persist()
	}
	rf.role = Follower
}

func (rf *Raft) lastTerm() int { return rf.log[len(rf.log)-1].Term }

func (rf *Raft) tick() {
	for {
		time.Sleep(heartbeat / 5)
		rf.mu.Lock()
		switch {
		case rf.role == Dead:
			rf.mu.Unlock()
			return
		case rf.role == Leader && time.Since(rf.timerStart) >= heartbeat:
			rf.timerStart = time.Now()
			rf.replicate()
		case rf.role != Leader && time.Since(rf.timerStart) >= rf.electionTimeout:
			rf.campaign()
		}
		rf.unlock()
	}
}
