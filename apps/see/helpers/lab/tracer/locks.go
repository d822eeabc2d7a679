// This file wraps the node's mutex, so that the state is printed whenever it is consistent.

package tracer

import (
	"runtime"
	"strings"
	"sync"
	"time"
)

type raftariumReadLocker interface {
	RLock()
	RUnlock()
}

type raftariumLock struct{ lock raftariumLocker }
type raftariumReadLock struct{ lock raftariumReadLocker }
type raftariumCond struct{ cond *sync.Cond }

func raftariumLockOf(lock raftariumLocker) raftariumLock            { return raftariumLock{lock} }
func raftariumUnlockOf(lock raftariumLocker) raftariumLock          { return raftariumLock{lock} }
func raftariumTryLockOf(lock raftariumLocker) raftariumLock         { return raftariumLock{lock} }
func raftariumRLockOf(lock raftariumReadLocker) raftariumReadLock   { return raftariumReadLock{lock} }
func raftariumRUnlockOf(lock raftariumReadLocker) raftariumReadLock { return raftariumReadLock{lock} }
func raftariumWaitOf(cond *sync.Cond) raftariumCond                 { return raftariumCond{cond} }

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

func (l raftariumLock) TryLock() bool {
	isLocked := l.lock.(interface{ TryLock() bool }).TryLock()
	if isLocked {
		raftariumNodeOf(l.lock).setLocked(true, "", raftariumCallers())
	}
	return isLocked
}

func (l raftariumReadLock) RLock() {
	n, goroutine, callers := raftariumNodeOf(l.lock), raftariumGoroutine(), raftariumCallers()
	n.locally(func() { n.waiters[goroutine] = callers })
	l.lock.RLock()
	n.locally(func() {
		delete(n.waiters, goroutine)
		n.readers[goroutine], n.lockChanged = callers, time.Now()
	})
}

func (l raftariumReadLock) RUnlock() {
	n := raftariumNodeOf(l.lock)
	n.locally(func() { delete(n.readers, raftariumGoroutine()) })
	l.lock.RUnlock()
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
		// A reader is left over if another goroutine has called RUnlock for it.
		for reader := range n.readers {
			delete(n.readers, reader)
		}
		n.isLocked, n.holder, n.lockedAt, n.lockChanged = isLocked, goroutine, callers, time.Now()
		if !isLocked || n.isDirty || !n.isPrinted {
			n.printState()
		}
	})
}
