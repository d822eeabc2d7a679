package raft // Use your own package. Logs the events of one Raft node. Usage: go test -v ./... | npx raftarium see

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"reflect"
	"time"
)

type See struct {
	node, life, last any
	log              []any
}

// NewSee must be called at each start of a node. peers is the node names, or their count if they are 0, 1, 2...
func NewSee(node, peers any) *See {
	s := &See{node: node, life: rand.Int()}
	s.print("start", map[string]any{"peers": peers})
	return s
}

// State must be called before each mu.Unlock(). commit counts the committed entries; first is the 1-based index of log[0].
func (s *See) State(role, term, vote, commit any, first int, log any) {
	state := map[string]any{"role": fmt.Sprint(role), "term": term, "vote": vote, "commit": commit, "first": first}
	last, now, from := fmt.Sprint(state), make([]any, first), first
	for i := range reflect.ValueOf(log).Len() {
		now = append(now, reflect.ValueOf(log).Index(i).Interface())
	}
	for from < min(len(now), len(s.log)) && reflect.DeepEqual(now[from], s.log[from]) {
		from++
	}
	if from < max(len(now), len(s.log)) { // print only the log suffix that changed
		state["from"], state["log"] = from, now[from:]
	} else if last == s.last {
		return
	}
	s.last, s.log = last, now
	s.print("state", state)
}
func (s *See) Sent(to, m any)  { s.print("send", map[string]any{"to": to, "message": m}) }
func (s *See) Got(from, m any) { s.print("got", map[string]any{"from": from, "message": m}) }
func (s *See) print(kind string, event map[string]any) {
	event["raft"], event["node"], event["life"], event["us"] = kind, s.node, s.life, time.Now().UnixMicro()
	if err := json.NewEncoder(os.Stdout).Encode(event); err != nil {
		fmt.Println("see:", err)
	}
}
