// This file implements leader election (section 5.2 of the Raft paper).

package raft

import "fmt"

type RequestVoteArgs struct {
	Term, CandidateId, LastLogIndex, LastLogTerm int
}

type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}

func (rf *Raft) campaign() {
	rf.role = Candidate
	rf.currentTerm++
	rf.votedFor = rf.me
	rf.persist()
	rf.resetElectionTimer()
	fmt.Printf("[%d] election timeout, requesting votes for term %d\n", rf.me, rf.currentTerm)
	votes := 1
	args := RequestVoteArgs{rf.currentTerm, rf.me, len(rf.log) - 1, rf.lastTerm()}
	for peer := range rf.peers {
		if peer == rf.me {
			continue
		}
		rf.see.Sent(peer, args)
		go func() {
			reply, ok := call(rf.network, rf.me, peer, (*Raft).RequestVote, args)
			if !ok {
				return
			}
			rf.mu.Lock()
			defer rf.unlock()
			if rf.role == Dead {
				return
			}
			rf.see.Got(peer, reply)
			if reply.Term > rf.currentTerm {
				rf.becomeFollower(reply.Term)
			}
			if !reply.VoteGranted || rf.role != Candidate || rf.currentTerm != args.Term {
				return
			}
			votes++
			if votes > rf.peers/2 {
				rf.becomeLeader()
			}
		}()
	}
}

func (rf *Raft) becomeLeader() {
	rf.role = Leader
	fmt.Printf("[%d] elected leader of term %d with %d entries\n", rf.me, rf.currentTerm, len(rf.log)-1)
	rf.nextIndex = make([]int, rf.peers)
	rf.matchIndex = make([]int, rf.peers)
	for peer := range rf.peers {
		rf.nextIndex[peer] = len(rf.log)
	}
	rf.replicate()
}

func (rf *Raft) RequestVote(args RequestVoteArgs) (reply RequestVoteReply) {
	rf.mu.Lock()
	defer rf.unlock()
	if rf.role == Dead {
		return
	}
	rf.see.Got(args.CandidateId, args)
	if args.Term > rf.currentTerm {
		rf.becomeFollower(args.Term)
	}
	upToDate := args.LastLogTerm > rf.lastTerm() ||
		args.LastLogTerm == rf.lastTerm() && args.LastLogIndex >= len(rf.log)-1
	if bug("votes-blindly") {
		upToDate = true
	}
	canVote := rf.votedFor == -1 || rf.votedFor == args.CandidateId
	if bug("votes-twice") {
		canVote = rf.role == Follower
	}
	granted := args.Term == rf.currentTerm && canVote && upToDate
	if granted {
		rf.votedFor = args.CandidateId
		rf.persist()
		rf.resetElectionTimer()
	}
	reply = RequestVoteReply{rf.currentTerm, granted}
	rf.see.Sent(args.CandidateId, reply)
	return reply
}
