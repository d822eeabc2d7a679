// Package raft is a small Raft with the lab's API, which its tests drive step by step. It is hard
// to instrument on purpose: its names are not those of Figure 2, its log is nested and has no
// placeholder, its mutex is embedded, and AppendEntries does not name its sender.
package raft

import (
	"sync"

	"lab/labrpc"
)

// These names collide with packages that the tracer imports.
const debug, json, time = false, false, false

// bug is set by the tests.
var bug string

type mode int

const (
	idle mode = iota
	running
	ruling
)

type ApplyMsg struct {
	CommandValid bool
	Command      interface{}
	CommandIndex int
}

type record struct {
	Epoch   int
	Payload interface{}
}

type journal struct {
	records       []record
	cut, cutEpoch int
}

func (j *journal) end() int { return j.cut + len(j.records) }

func (j *journal) epochAt(index int) int {
	if index <= j.cut {
		return j.cutEpoch
	}
	return j.records[index-j.cut-1].Epoch
}

type Disk struct {
	era, choice int
	journal     journal
}

type Raft struct {
	sync.Mutex
	peers                        []*labrpc.ClientEnd
	disk                         *Disk
	out                          chan ApplyMsg
	self, era, choice, safe, fed int
	mode                         mode
	journal                      journal
}

func Make(peers []*labrpc.ClientEnd, me int, disk *Disk, out chan ApplyMsg) *Raft {
	rf := &Raft{peers: peers, self: me, disk: disk, out: out}
	rf.era, rf.choice, rf.journal = disk.era, disk.choice, disk.journal
	rf.safe, rf.fed = rf.journal.cut, rf.journal.cut
	return rf
}

func (rf *Raft) Kill() {}

func (rf *Raft) GetState() (int, bool) {
	rf.Lock() // line: wait
	defer rf.Unlock()
	return rf.era, rf.mode == ruling
}

func (rf *Raft) Start(command interface{}) (int, int, bool) {
	rf.Lock()
	defer rf.Unlock()
	if command == nil {
		panic("no command") // line: panic
	}
	rf.journal.records = append(rf.journal.records, record{rf.era, command})
	rf.save()
	return rf.journal.end(), rf.era, rf.mode == ruling
}

func (rf *Raft) Snapshot(index int, _ []byte) {
	rf.Lock()
	defer rf.Unlock()
	rf.journal.cutEpoch = rf.journal.epochAt(index)
	rf.journal.records = rf.journal.records[index-rf.journal.cut:]
	rf.journal.cut = index
	rf.save()
}

func (rf *Raft) save() {
	*rf.disk = Disk{rf.era, rf.choice, rf.journal}
	if bug == "forgets the vote" {
		rf.disk.choice = -1
	}
}

func (rf *Raft) observe(era int) {
	if era > rf.era {
		rf.era, rf.choice, rf.mode = era, -1, idle
	}
}

type Ballot struct{ Epoch, Who, LastIdx, LastEpoch int }

type Answer struct {
	Epoch int
	Yes   bool
}

func (rf *Raft) RequestVote(args *Ballot, reply *Answer) {
	rf.Lock()
	defer rf.Unlock()
	rf.observe(args.Epoch)
	last := rf.journal.epochAt(rf.journal.end())
	isFresh := args.LastEpoch > last || (args.LastEpoch == last && args.LastIdx >= rf.journal.end())
	if args.Epoch == rf.era && rf.choice == -1 && (isFresh || bug == "votes blindly") {
		rf.choice = args.Who // line: vote
		reply.Yes = true
	}
	reply.Epoch = rf.era
	rf.save()
}

func (rf *Raft) campaign() {
	rf.Lock()
	rf.era++
	rf.choice, rf.mode = rf.self, running
	rf.save()
	args := &Ballot{rf.era, rf.self, rf.journal.end(), rf.journal.epochAt(rf.journal.end())}
	rf.Unlock()
	votes := 1
	for peer := range rf.peers {
		var reply Answer
		if peer != rf.self && rf.peers[peer].Call("Raft.RequestVote", args, &reply) && reply.Yes {
			votes++
		}
	}
	rf.Lock()
	defer rf.Unlock()
	if votes*2 > len(rf.peers) {
		rf.mode = ruling
	}
}

type Batch struct {
	Epoch, PrevIdx, PrevEpoch, Committed int
	Records                              []record
}

func (rf *Raft) AppendEntries(args *Batch, reply *Answer) {
	rf.Lock()
	defer rf.Unlock()
	rf.observe(args.Epoch)
	reply.Epoch = rf.era
	if args.Epoch == rf.era && args.PrevIdx == rf.journal.end() && args.PrevEpoch == rf.journal.epochAt(args.PrevIdx) {
		rf.journal.records = append(rf.journal.records, args.Records...)
		if args.Committed > rf.safe {
			rf.safe = args.Committed
		}
		reply.Yes = true
	}
	rf.save()
}

// replicate sends the entries after an index, and commits them if a majority accepts them.
func (rf *Raft) replicate(after int) {
	rf.Lock()
	args := &Batch{rf.era, after, rf.journal.epochAt(after), rf.safe, rf.journal.records[after-rf.journal.cut:]} // line: build
	rf.Unlock()
	copies := 1
	for peer := range rf.peers {
		var reply Answer
		if peer != rf.self && rf.peers[peer].Call("Raft.AppendEntries", args, &reply) && reply.Yes { // line: send
			copies++
		}
	}
	rf.Lock() // line: hold
	defer rf.Unlock()
	if copies*2 > len(rf.peers) {
		rf.safe = rf.journal.end()
	}
	for rf.fed < rf.safe {
		rf.fed++
		rf.out <- ApplyMsg{true, rf.journal.records[rf.fed-rf.journal.cut-1].Payload, rf.fed} // line: apply
	}
}
