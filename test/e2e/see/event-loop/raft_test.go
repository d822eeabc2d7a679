package raft

import (
	"testing"

	"lab/labrpc"
)

// compete lets nodes 0 and 2 ask node 1 for its vote in the same term.
func compete() {
	var nodes [3]*Raft
	var ends []*labrpc.ClientEnd
	for id := range nodes {
		id := id
		ends = append(ends, &labrpc.ClientEnd{Server: func() interface{} { return nodes[id] }})
	}
	for id := range nodes {
		nodes[id] = Make(ends, id, nil, nil)
	}
	nodes[0].campaign(1)
	nodes[2].campaign(1)
}

func TestCorrect(t *testing.T) {
	compete()
}

func TestDoubleVote(t *testing.T) {
	votesTwice = true
	compete()
}
