// This file adapts the tester of 2026, which runs each node as a process.

package main

import (
	"go/ast"
	"go/parser"
	"go/types"
	"path/filepath"
)

// daemonHooks is added to a tester that runs nodes as processes, and kills them without notice.
const daemonHooks = `package tester

import (
	"fmt"
	"io/ioutil"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"
)

var raftariumKilled sync.Map

func raftariumProgram(path string) string {
	instrumented := filepath.Join(os.Getenv("RAFTARIUM_LAB"), "bin", filepath.Base(path))
	if _, err := os.Stat(instrumented); err != nil {
		return path
	}
	return instrumented
}

// raftariumStart lets a process inherit a pipe, whose end reveals a crash without waiting for the process.
func raftariumStart(command *exec.Cmd) error {
	ended, inherited, err := os.Pipe()
	if err != nil {
		return err
	}
	defer inherited.Close()
	command.ExtraFiles = append(command.ExtraFiles, inherited)
	err = command.Start()
	go func(process *os.Process) {
		defer ended.Close()
		ioutil.ReadAll(ended)
		if _, isKilled := raftariumKilled.Load(process); process != nil && !isKilled {
			raftariumPrintStop(process, true)
		}
	}(command.Process)
	return err
}

// raftariumReaped follows a kill. A process that has an exit code had crashed before the signal.
func raftariumReaped(command *exec.Cmd) {
	raftariumPrintStop(command.Process, command.ProcessState != nil && command.ProcessState.Exited())
}

// raftariumPrintStop prints nothing for a process that has started no Raft node.
func raftariumPrintStop(process *os.Process, isCrash bool) {
	var node int
	text, _ := ioutil.ReadFile(filepath.Join(os.Getenv("RAFTARIUM_LAB"), fmt.Sprint("process-", process.Pid)))
	if _, err := fmt.Sscan(string(text), &node); err == nil {
		fmt.Printf("{\"raft\":\"stop\",\"node\":%d,\"life\":\"%d-1\",\"crashed\":%t,\"us\":%d}\n", node, process.Pid, isCrash, time.Now().UnixNano()/1000)
	}
}
`

func (r *rewriter) hookDaemons(files map[string][]byte) bool {
	hasDaemons := false
	for _, path := range r.testerFiles {
		file, err := parser.ParseFile(r.editor.fset, path, nil, 0)
		check(err)
		used := map[string]bool{}
		walk(file, func(node ast.Node) {
			if expression, ok := node.(*ast.SelectorExpr); ok {
				used[types.ExprString(expression)] = true
			}
			if call, ok := node.(*ast.CallExpr); ok && types.ExprString(call.Fun) == "exec.Command" {
				r.insert(call.Args[0].Pos(), "raftariumProgram(")
				r.insert(call.Args[0].End(), ")")
			}
		})
		if !used["exec.Command"] {
			continue
		}
		hasDaemons = true
		files[filepath.Join(filepath.Dir(path), "raftarium_daemons.go")] = []byte(daemonHooks)
		walk(file, func(node ast.Node) {
			switch n := node.(type) {
			case *ast.CallExpr:
				if selector, ok := n.Fun.(*ast.SelectorExpr); ok && matches(`^(dc\.)?cmd\.start$`, types.ExprString(selector)) {
					r.insert(n.Pos(), "raftariumStart(")
					r.replace(selector.X.End(), n.Rparen, "")
				}
			case *ast.FuncDecl:
				if n.Name.Name == "kill" && used["dc.cmd.Process.Kill"] {
					r.insert(n.Body.Lbrace+1, "raftariumKilled.Store(dc.cmd.Process, true);defer raftariumReaped(dc.cmd);")
				}
			}
		})
	}
	return hasDaemons
}
