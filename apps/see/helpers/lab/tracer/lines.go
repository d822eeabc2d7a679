// This file records the lines at which the student's code changes the state.

package tracer

import (
	"fmt"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"unsafe"
)

// raftariumKey gives all directions of a channel the same key.
func raftariumKey(target interface{}) interface{} {
	if value := reflect.ValueOf(target); value.Kind() == reflect.Chan {
		return unsafe.Pointer(value.Pointer())
	}
	return target
}

func raftariumSiteOf(target interface{}) *raftariumSite {
	found, _ := raftariumSites.Load(raftariumKey(target))
	site, _ := found.(*raftariumSite)
	return site
}

// raftariumCallers returns the caller of the function that calls it, and that one's caller.
func raftariumCallers() (callers [2]uintptr) {
	runtime.Callers(3, callers[:])
	return callers
}

// raftariumWrites precedes each assignment to a traced field, and each send on applyCh.
func raftariumWrites(target interface{}) {
	site := raftariumSiteOf(target)
	if site == nil {
		return
	}
	callers, n := raftariumCallers(), site.node
	n.locally(func() {
		if site.part == "" {
			site.callers = nil
		} else if !n.isLocked {
			n.isDirty = true
			n.doubt("lock", "the "+site.part+" is changed without the lock at "+raftariumLines(callers))
		}
		if count := len(site.callers); count == 0 || (count < 3 && site.callers[count-1] != callers) {
			site.callers = append(site.callers, callers)
		}
	})
}

func raftariumLines(all ...[2]uintptr) string {
	var lines []string
	for _, callers := range all {
		frames := runtime.CallersFrames(append([]uintptr{}, callers[:]...))
		own, _ := frames.Next()
		text := fmt.Sprint(filepath.Base(own.File), ":", own.Line)
		if outer, _ := frames.Next(); filepath.Dir(outer.File) == filepath.Dir(own.File) {
			text += fmt.Sprint(" (called from ", filepath.Base(outer.File), ":", outer.Line, ")")
		}
		lines = append(lines, text)
	}
	return strings.Join(lines, ", ")
}
