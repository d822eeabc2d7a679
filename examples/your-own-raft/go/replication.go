// This file implements log replication (section 5.3 of the Raft paper).

package raft

type AppendEntriesArgs struct {
	Term, LeaderId, PrevLogIndex, PrevLogTerm int
	Entries                                   []Entry
	LeaderCommit                              int
}

type AppendEntriesReply struct {
	Term    int
	Success bool
}

// replicate sends each follower the entries that it lacks. A request without entries is a heartbeat.
func (rf *Raft) replicate() {
	rf.matchIndex[rf.me] = len(rf.log) - 1
	for peer := range rf.peers {
		if peer != rf.me {
			rf.appendTo(peer)
		}
	}
	rf.commit() // in a single-node cluster, the leader alone is a majority
}

func (rf *Raft) appendTo(peer int) {
	next := rf.nextIndex[peer]
	var entries []Entry // empty until the follower's log is known to match
	if rf.matchIndex[peer] == next-1 {
		entries = rf.log[next:min(next+entriesMax, len(rf.log))]
	}
	args := AppendEntriesArgs{rf.currentTerm, rf.me, next - 1, rf.log[next-1].Term, entries, rf.commitIndex}
	rf.see.Sent(peer, args)
	go func() {
		reply, ok := call(rf.network, rf.me, peer, (*Raft).AppendEntries, args)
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
		if rf.role != Leader || rf.currentTerm != args.Term {
			return
		}
		if !reply.Success {
			// A stale rejection must not move nextIndex below entries that have matched since.
			rf.nextIndex[peer] = max(rf.matchIndex[peer]+1, min(rf.nextIndex[peer], args.PrevLogIndex))
			return
		}
		rf.matchIndex[peer] = max(rf.matchIndex[peer], args.PrevLogIndex+len(args.Entries))
		rf.nextIndex[peer] = max(rf.nextIndex[peer], rf.matchIndex[peer]+1)
		rf.commit()
		if rf.nextIndex[peer] < len(rf.log) {
			rf.appendTo(peer)
		}
	}()
}

// commit advances commitIndex to the last entry of this term that a majority has (section 5.4.2).
func (rf *Raft) commit() {
	for index := len(rf.log) - 1; index > rf.commitIndex; index-- {
		if rf.log[index].Term != rf.currentTerm && !bug("commits-earlier-term") {
			return
		}
		count := 0
		for _, match := range rf.matchIndex {
			if match >= index {
				count++
			}
		}
		if bug("counts-itself-twice") {
			count++
		}
		if count > rf.peers/2 {
			rf.commitIndex = index
			return
		}
	}
}

func (rf *Raft) AppendEntries(args AppendEntriesArgs) (reply AppendEntriesReply) {
	rf.mu.Lock()
	defer rf.unlock()
	if rf.role == Dead {
		return
	}
	rf.see.Got(args.LeaderId, args)
	if args.Term >= rf.currentTerm {
		rf.becomeFollower(args.Term)
		rf.resetElectionTimer()
	}
	reply = AppendEntriesReply{rf.currentTerm, args.Term == rf.currentTerm && rf.acceptEntries(args)}
	rf.see.Sent(args.LeaderId, reply)
	return reply
}

// acceptEntries appends the entries and advances commitIndex. It returns false if the log does not match
// at PrevLogIndex.
func (rf *Raft) acceptEntries(args AppendEntriesArgs) bool {
	previous := args.PrevLogIndex
	if previous >= len(rf.log) {
		return false
	}
	if rf.log[previous].Term != args.PrevLogTerm && !bug("ignores-previous-term") {
		return false
	}
	for i, entry := range args.Entries {
		index := previous + 1 + i
		if index < len(rf.log) && rf.log[index].Term == entry.Term && !bug("cuts-log") {
			continue
		}
		rf.log = append(rf.log[:index:index], args.Entries[i:]...)
		break
	}
	if bug("cuts-log") {
		rf.log = rf.log[:previous+1+len(args.Entries)]
	}
	rf.persist()
	matched := previous + len(args.Entries)
	if bug("commits-unmatched") {
		matched = len(rf.log) - 1
	}
	rf.commitIndex = max(rf.commitIndex, min(args.LeaderCommit, matched))
	return true
}
