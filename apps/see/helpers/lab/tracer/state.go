// This file prints the state of a node, and works out the indexes of its log.

package tracer

import (
	"fmt"
	"io/ioutil"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"unsafe"
)

// read evaluates the mapping's expressions, which may panic if they are wrong.
func (n *raftariumNode) read() (now raftariumState, all []raftariumEntry, ok bool) {
	defer n.doubtOnPanic("binding", "reading the state failed: ")
	now, all = raftariumRead(n.rf, n.buffer[:0])
	return now, all, true
}

func (n *raftariumNode) printState() {
	now, all, ok := n.read()
	if !ok {
		return
	}
	n.buffer = all
	first, entries := n.locate(now, all)
	same, dropped := 0, first-n.first
	for dropped >= 0 && same < len(entries) && dropped+same < len(n.log) && entries[same].equals(&n.log[dropped+same]) {
		same++
	}
	isLogChanged := !n.isPrinted || dropped < 0 || same < len(entries) || dropped+same < len(n.log)
	if isLogChanged && dropped == 0 && len(entries) < len(n.log) {
		n.checkTrimming(first, first+same)
	}
	isVoteWritten := (n.sites["vote"] != nil && len(n.sites["vote"].callers) > 0) || now.vote != n.state.vote
	isVoteStale := n.isPrinted && !isVoteWritten && now.vote >= 0 && (n.isVoteStale || now.term != n.state.term)
	if isLogChanged || dropped != 0 || now != n.state || isVoteStale != n.isVoteStale {
		n.state, n.isVoteStale, n.first, n.log = now, isVoteStale, first, append(n.log[:0], entries...)
		event := n.stateEvent()
		if isLogChanged && raftariumHasLog {
			changed := [][2]interface{}{}
			for _, entry := range entries[same:] {
				changed = append(changed, [2]interface{}{entry.term, raftariumDescribe(entry.command)})
			}
			event["from"], event["log"] = first+same, changed
		}
		n.print("state", event)
		n.remember()
	}
	for _, site := range n.sites {
		site.callers = site.callers[:0]
	}
	for _, claim := range n.claims {
		if reason := claim(); reason != "" {
			n.doubt("mapping", reason)
		}
	}
	n.claims, n.isPrinted, n.isDirty = nil, true, false
}

func (n *raftariumNode) stateEvent() raftariumFields {
	event := raftariumFields{"role": "follower", "term": n.state.term}
	if n.state.isLeader {
		event["role"] = "leader"
	} else if n.state.isCandidate {
		event["role"] = "candidate"
	}
	if raftariumHasVote && !n.isVoteStale {
		event["vote"] = n.state.vote
	}
	if raftariumHasCommit {
		event["commit"] = n.state.commit
	}
	if raftariumHasLog {
		event["first"] = n.first
	}
	lines := raftariumFields{}
	for part, site := range n.sites {
		if len(site.callers) > 0 {
			lines[part] = raftariumLines(site.callers...)
		}
	}
	event["at"] = lines
	return event
}

// remember records what later claims are compared with, and where the fields are now.
func (n *raftariumNode) remember() {
	n.ledTerms[n.state.term] = n.ledTerms[n.state.term] || n.state.isLeader
	n.votes[[2]int{n.state.term, n.state.vote}] = true
	if n.state.commit > n.commitMax {
		n.commitMax = n.state.commit
	}
	raftariumAddresses(n.rf, func(part string, address interface{}) {
		if n.sites[part] == nil {
			n.sites[part] = &raftariumSite{node: n, part: part}
		}
		raftariumSites.LoadOrStore(address, n.sites[part])
	})
}

func (e *raftariumEntry) equals(other *raftariumEntry) bool {
	// Fast path: this runs for every entry at every unlock, and nearly all commands are the same value.
	isIdentical := *(*[2]uintptr)(unsafe.Pointer(&e.command)) == *(*[2]uintptr)(unsafe.Pointer(&other.command))
	if e.term != other.term || isIdentical {
		return e.term == other.term
	}
	isEqual := reflect.DeepEqual(e.command, other.command)
	if isEqual {
		other.command = e.command
	}
	return isEqual
}

// locate returns the real entries of the log, and the index of the first one.
func (n *raftariumNode) locate(now raftariumState, all []raftariumEntry) (int, []raftariumEntry) {
	// No leader creates an entry in term 0, so such an entry is a placeholder.
	base, hasPlaceholder := 1, len(all) > 0 && all[0].term <= 0
	if raftariumHasFirst {
		base, hasPlaceholder = now.offset, hasPlaceholder || now.offset == 0
	} else if n.hasSnapshot(now.offset) {
		layout := n.snapshotLayout(now, all)
		base, hasPlaceholder = now.offset+layout[0], hasPlaceholder || layout[1] == 1
	} else if hasPlaceholder {
		base = 0
	}
	if !hasPlaceholder {
		return base, all
	}
	if len(all) > 0 {
		all = all[1:]
	}
	return base + 1, all
}

// hasSnapshot reports whether the offset has left its initial value, which may be -1, 0 or 1. The
// first snapshot with such a low index reveals that value.
func (n *raftariumNode) hasSnapshot(offset int) bool {
	if offset < 0 || offset > 1 {
		return offset > 1
	}
	// Fast path: looking for a measurement that does not exist reads a file.
	if n.isPrinted && offset == n.state.offset {
		return n.first > 1
	}
	initial, isMeasured := raftariumMeasurement("initial")
	if !isMeasured && n.isPrinted && offset > n.state.offset && (n.snapshotIndexes[offset] || n.snapshotIndexes[offset+1]) {
		initial[0], isMeasured = n.state.offset, true
		raftariumMeasure("initial", initial)
	}
	return isMeasured && offset > initial[0]
}

// snapshotLayout returns the index of log[0] minus the offset, and 1 if log[0] is a placeholder.
// The first snapshot of all is a local one. It leaves the last index unchanged, which reveals both.
func (n *raftariumNode) snapshotLayout(now raftariumState, all []raftariumEntry) [2]int {
	if layout, ok := raftariumMeasurement("layout"); ok {
		return layout
	}
	base := n.first + len(n.log) - len(all)
	layout := [2]int{base - now.offset, 0}
	// A solution with no-op entries gives Snapshot another numbering, but still shows a rewritten log[0].
	isRewritten := len(all) > 0 && base >= n.first && !all[0].equals(&n.log[base-n.first])
	if n.snapshotIndexes[base] || isRewritten {
		layout[1] = 1
	}
	// The first real entry is at most 1 after the offset, or 2 if the offset counts from 0.
	if !n.isPrinted || layout[0] < -1 || layout[0]+layout[1] > 2 || !(layout[1] == 1 || n.snapshotIndexes[base-1]) {
		n.doubt("mapping", fmt.Sprintf("the offset became %d, but the log was not trimmed to a snapshot there", now.offset))
		return layout
	}
	raftariumMeasure("layout", layout)
	return layout
}

// raftariumMeasure shares a measurement with all nodes, which may be other processes.
func raftariumMeasure(name string, values [2]int) {
	raftariumMeasured.Store(name, values)
	path := filepath.Join(raftariumFolder, name)
	draft := path + strconv.Itoa(os.Getpid())
	if ioutil.WriteFile(draft, []byte(fmt.Sprint(values[0], values[1])), 0600) == nil {
		os.Rename(draft, path)
	}
}

func raftariumMeasurement(name string) (values [2]int, ok bool) {
	if known, ok := raftariumMeasured.Load(name); ok {
		return known.([2]int), true
	}
	text, _ := ioutil.ReadFile(filepath.Join(raftariumFolder, name))
	if _, err := fmt.Sscan(string(text), &values[0], &values[1]); err != nil {
		return values, false
	}
	raftariumMeasured.Store(name, values)
	return values, true
}
