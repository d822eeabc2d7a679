// This file wraps the node's mutex, so that the state is printed whenever it is consistent.

package tracer

import "sync"

type raftariumLock struct{ lock raftariumLocker }
type raftariumCond struct{ cond *sync.Cond }

func raftariumLockOf(lock raftariumLocker) raftariumLock   { return raftariumLock{lock} }
func raftariumUnlockOf(lock raftariumLocker) raftariumLock { return raftariumLock{lock} }
func raftariumWaitOf(cond *sync.Cond) raftariumCond        { return raftariumCond{cond} }

func (l raftariumLock) Lock() {
	l.lock.Lock()
	raftariumNodeOf(l.lock).setLocked(true)
}

func (l raftariumLock) Unlock() {
	raftariumNodeOf(l.lock).setLocked(false)
	l.lock.Unlock()
}

func (c raftariumCond) Wait() {
	raftariumNodeOf(c.cond.L).setLocked(false)
	c.cond.Wait()
	raftariumNodeOf(c.cond.L).setLocked(true)
}

func (n *raftariumNode) setLocked(isLocked bool) {
	n.locally(func() {
		n.isLocked = isLocked
		if !isLocked || n.isDirty || !n.isPrinted {
			n.printState()
		}
	})
}
