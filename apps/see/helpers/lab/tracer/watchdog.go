// This file reports a mutex that is not released, and the times at which the host ran nothing.

package tracer

import (
	"fmt"
	"path"
	"regexp"
	"runtime"
	"strings"
	"sync/atomic"
	"time"
)

const (
	raftariumTick = 10 * time.Millisecond
	// A hold is measured in ticks, because a slow host delays them as much as it delays the holder.
	raftariumBlockedTicks = 10
	raftariumNoticeTicks  = 400
)

func (n *raftariumNode) printTick(late time.Duration) {
	tick := raftariumFields{"lateUs": late.Microseconds(), "applies": atomic.LoadInt32(&raftariumHasReader) == 1}
	if n.hasService {
		n.addBacklog(tick)
	}
	n.print("tick", tick)
}

func (n *raftariumNode) watchdog() {
	var since time.Time
	before := time.Now()
	heldTicks, reportTicks := 0, raftariumBlockedTicks
	for ticks, isOver := 1, false; !isOver; ticks++ {
		time.Sleep(raftariumTick)
		late := time.Since(before) - raftariumTick
		before = time.Now()
		if late > raftariumTick || ticks%25 == 0 {
			n.printTick(late)
		}
		n.locally(func() {
			if since != n.lockChanged || (!n.isLocked && len(n.waiters) == 0) {
				if heldTicks >= raftariumBlockedTicks {
					n.print("unblocked", raftariumFields{})
				}
				since, heldTicks, reportTicks, isOver = n.lockChanged, 0, raftariumBlockedTicks, n.isDead
			} else if heldTicks++; heldTicks == reportTicks {
				// Collecting the stacks stops all goroutines, so it is repeated less and less often.
				reportTicks *= 3
				n.printBlocked()
			} else if heldTicks == raftariumNoticeTicks && !n.isDead {
				fmt.Printf("raftarium: node %d has not released its lock for several seconds. If the test hangs, press Ctrl-C for the report.\n", n.id)
			}
		})
	}
}

func (n *raftariumNode) printBlocked() {
	waiters := map[string]int{}
	for _, callers := range n.waiters {
		if lines := raftariumLines(callers); !strings.HasPrefix(lines, "raftarium_") {
			waiters[lines]++
		}
	}
	event := raftariumFields{"heldUs": time.Since(n.lockChanged).Microseconds(), "waiters": waiters, "holder": "unknown"}
	holder, lockedAt := n.holder, n.lockedAt
	// A waiting writer keeps new readers out, so any remaining reader blocks it.
	for reader, callers := range n.readers {
		holder, lockedAt = reader, callers
	}
	if holder != "" {
		event["at"] = raftariumLines(lockedAt)
		event["holder"], event["holderAt"] = raftariumActivity(holder)
		if callers, isWaiting := n.waiters[holder]; isWaiting {
			event["holder"], event["holderAt"] = "relock", raftariumLines(callers)
		}
	}
	n.print("blocked", event)
}

// raftariumActivity returns Go's status of a goroutine, and its innermost line in the student's package.
func raftariumActivity(goroutine string) (status, line string) {
	buffer := make([]byte, 16<<20)
	size := runtime.Stack(buffer, true)
	stack := regexp.MustCompile(`\ngoroutine ` + goroutine + ` [^[]*\[([^],(]*\w)(.+\n)+`).FindStringSubmatch(string(buffer[:size]))
	if stack == nil && size < len(buffer) {
		return "returned", ""
	} else if stack == nil {
		return "running", ""
	}
	status = stack[1]
	if strings.Contains(stack[0], "(*ClientEnd).Call") {
		status = "rpc"
	}
	_, own, _, _ := runtime.Caller(0)
	for _, frame := range regexp.MustCompile(`\t(.+:\d+)`).FindAllStringSubmatch(stack[0], -1) {
		if path.Dir(frame[1]) == path.Dir(own) && !strings.HasPrefix(path.Base(frame[1]), "raftarium_") {
			return status, path.Base(frame[1])
		}
	}
	return status, ""
}
