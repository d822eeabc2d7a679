// This program is a node that runs as a process.
package main

import (
	"os"
	"time"

	"lab/labrpc"
	"lab/raft"
)

func main() {
	raft.Make([]*labrpc.ClientEnd{{}}, 0, &raft.Disk{}, nil).GetState()
	os.NewFile(3, "done").Close()
	time.Sleep(time.Minute)
}
