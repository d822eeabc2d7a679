// Package raft elects a leader in an event loop, without a mutex. A test removes the prefix from
// the "helper" comments to instrument it.
package raft

import "lab/labrpc"

type ApplyMsg struct{}

type Raft struct {
	peers              []*labrpc.ClientEnd
	events             chan func()
	me, term, votedFor int
	role               string
	// helper: see *See
}

var votesTwice bool

func Make(peers []*labrpc.ClientEnd, me int, _ *struct{}, _ chan ApplyMsg) *Raft {
	rf := &Raft{peers: peers, events: make(chan func()), me: me, votedFor: -1, role: "follower"}
	// helper: rf.see = NewSee(me, len(peers))
	go func() {
		for event := range rf.events {
			event()
		}
	}()
	rf.run(func() {})
	return rf
}

// run executes an event in the loop, and waits for it.
func (rf *Raft) run(event func()) {
	done := make(chan bool)
	rf.events <- func() {
		event()
		// helper: rf.see.State(rf.role, rf.term, rf.votedFor, 0, 1, nil)
		close(done)
	}
	<-done
}

func (rf *Raft) GetState() (term int, isLeader bool) {
	rf.run(func() { term, isLeader = rf.term, rf.role == "leader" })
	return
}

type RequestVoteArgs struct{ Term, CandidateId int }

type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}

func (rf *Raft) RequestVote(args *RequestVoteArgs, reply *RequestVoteReply) {
	// helper: rf.see.Got(args.CandidateId, args)
	rf.run(func() {
		if args.Term > rf.term || (votesTwice && args.Term == rf.term) {
			rf.term, rf.votedFor, rf.role = args.Term, args.CandidateId, "follower"
			reply.VoteGranted = true
		}
		reply.Term = rf.term
	})
	// helper: rf.see.Sent(args.CandidateId, reply)
}

// campaign asks one peer for its vote, which is a majority of three nodes.
func (rf *Raft) campaign(peer int) {
	args, reply := &RequestVoteArgs{CandidateId: rf.me}, &RequestVoteReply{}
	rf.run(func() {
		rf.term, rf.votedFor, rf.role = rf.term+1, rf.me, "candidate"
		args.Term = rf.term
	})
	// helper: rf.see.Sent(peer, args)
	rf.peers[peer].Call("Raft.RequestVote", args, reply)
	// helper: rf.see.Got(peer, reply)
	if reply.VoteGranted {
		rf.run(func() { rf.role = "leader" })
	}
}
