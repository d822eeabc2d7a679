// This file wraps the node's mutex, so that the state is printed whenever it is consistent.

package tracer

import (
	"runtime"
	"strings"
	"sync"
	"time"
)

type raftariumLock struct{ lock raftariumLocker }
type raftariumCond struct{ cond *sync.Cond }

func raftariumLockOf(lock raftariumLocker) raftariumLock   { return raftariumLock{lock} }
func raftariumUnlockOf(lock raftariumLocker) raftariumLock { return raftariumLock{lock} }
func raftariumWaitOf(cond *sync.Cond) raftariumCond        { return raftariumCond{cond} }

// raftariumGoroutine returns the id of the calling goroutine, which Go reveals only in its stack.
func raftariumGoroutine() string {
	var header [32]byte
	return strings.Fields(string(header[:runtime.Stack(header[:], false)]))[1]
}

func (l raftariumLock) Lock() {
	goroutine, callers := "", raftariumCallers()
	if n := raftariumNodeOf(l.lock); n != nil {
		goroutine = raftariumGoroutine()
		n.locally(func() { n.waiters[goroutine] = callers })
	}
	l.lock.Lock()
	raftariumNodeOf(l.lock).setLocked(true, goroutine, callers)
}

func (l raftariumLock) Unlock() {
	raftariumNodeOf(l.lock).setLocked(false, "", [2]uintptr{})
	l.lock.Unlock()
}

func (c raftariumCond) Wait() {
	raftariumNodeOf(c.cond.L).setLocked(false, "", [2]uintptr{})
	c.cond.Wait()
	raftariumNodeOf(c.cond.L).setLocked(true, "", raftariumCallers())
}

func (n *raftariumNode) setLocked(isLocked bool, goroutine string, callers [2]uintptr) {
	n.locally(func() {
		if isLocked && goroutine == "" {
			goroutine = raftariumGoroutine()
		}
		delete(n.waiters, goroutine)
		n.isLocked, n.holder, n.lockedAt, n.lockChanged = isLocked, goroutine, callers, time.Now()
		if !isLocked || n.isDirty || !n.isPrinted {
			n.printState()
		}
	})
}
