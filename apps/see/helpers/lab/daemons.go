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
	"os"
	"path/filepath"
	"time"
)

func raftariumProgram(path string) string {
	instrumented := filepath.Join(os.Getenv("RAFTARIUM_LAB"), "bin", filepath.Base(path))
	if _, err := os.Stat(instrumented); err != nil {
		return path
	}
	return instrumented
}

func raftariumKilled(node, pid int) {
	fmt.Printf("{\"raft\":\"stop\",\"node\":%d,\"life\":\"%d-1\",\"us\":%d}\n", node, pid, time.Now().UnixNano()/1000)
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
		hasIndex := false
		walk(file, func(node ast.Node) {
			switch n := node.(type) {
			case *ast.TypeSpec:
				walk(n, func(inner ast.Node) {
					name, ok := inner.(*ast.Ident)
					hasIndex = hasIndex || (ok && n.Name.Name == "DaemonClnt" && name.Name == "srv")
				})
			case *ast.FuncDecl:
				if n.Name.Name == "kill" && hasIndex && used["dc.cmd.Process.Kill"] {
					r.insert(n.Body.Lbrace+1, "defer raftariumKilled(dc.srv, dc.cmd.Process.Pid);")
				}
			}
		})
	}
	return hasDaemons
}
