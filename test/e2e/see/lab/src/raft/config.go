package raft

import "lab/labrpc"

type cluster struct {
	nodes    [3]*Raft
	disks    [3]Disk
	outs     [3]chan ApplyMsg
	isCutOff [3]bool
}

func newCluster(withBug string) *cluster {
	bug = withBug
	c := &cluster{}
	for id := range c.nodes {
		c.disks[id].choice = -1
		c.start(id)
	}
	return c
}

func (c *cluster) start(id int) {
	if c.nodes[id] != nil {
		c.nodes[id].Kill()
	}
	var ends []*labrpc.ClientEnd
	for peer := range c.nodes {
		peer := peer
		ends = append(ends, &labrpc.ClientEnd{Server: func() interface{} {
			if c.isCutOff[peer] {
				return nil
			}
			return c.nodes[peer]
		}})
	}
	c.outs[id] = make(chan ApplyMsg, 100)
	c.nodes[id] = Make(ends, id, &c.disks[id], c.outs[id])
	c.nodes[id].GetState()
}

// commit lets a leader replicate one command, and consumes the entries that it applies.
func (c *cluster) commit(id int, command interface{}) {
	index, _, _ := c.nodes[id].Start(command)
	c.nodes[id].replicate(index - 1)
	applyCh := c.outs[id]
	for m := range applyCh {
		if m.CommandIndex == index {
			return
		}
	}
}
