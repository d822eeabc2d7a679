// Package tester stands in for the tester of 2026, which runs each node as a process.
package tester

import (
	"os"
	"os/exec"
)

type DaemonClnt struct {
	srv int
	cmd *exec.Cmd
}

// RunNode starts a node, waits until it closes the pipe that it is given, and kills it.
func RunNode() error {
	done, pipe, err := os.Pipe()
	if err != nil {
		return err
	}
	dc := &DaemonClnt{0, exec.Command("../main/raft1d")}
	dc.cmd.Stdout, dc.cmd.ExtraFiles = os.Stdout, []*os.File{pipe}
	if err := dc.cmd.Start(); err != nil {
		return err
	}
	pipe.Close()
	done.Read(make([]byte, 1))
	dc.kill()
	return nil
}

func (dc *DaemonClnt) kill() {
	dc.cmd.Process.Kill()
	dc.cmd.Wait()
}
