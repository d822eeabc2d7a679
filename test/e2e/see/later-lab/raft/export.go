package raft

// These functions let a test in another package drive the nodes.

func NewDisk() *Disk { return &Disk{choice: -1} }

func (rf *Raft) Campaign() { rf.campaign() }

func (rf *Raft) Commit(command int) {
	index, _, _ := rf.Start(command)
	rf.replicate(index - 1)
}

// Send sends an entry whose command equals its index.
func (rf *Raft) Send(index int) {
	rf.out <- ApplyMsg{true, index, index} // line: send
}

// TrySend reports whether there was room for the entry.
func (rf *Raft) TrySend(index int) bool {
	select {
	case rf.out <- ApplyMsg{true, index, index}: // line: select
		return true
	default:
		return false
	}
}

// SendAround starts to send one entry, and sends another one before that select has ended.
func (rf *Raft) SendAround(outer, inner int) {
	sendInner := func() chan bool {
		rf.Send(inner)
		return nil
	}
	select {
	case rf.out <- ApplyMsg{true, outer, outer}:
	case <-sendInner():
	}
}

func (rf *Raft) UnlockTwice() {
	rf.Lock()
	rf.Unlock()
	rf.Unlock() // line: unlock
}
