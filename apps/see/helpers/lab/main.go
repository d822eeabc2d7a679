// This program instruments a solution of MIT's Raft lab for `raftarium see -- go test`. It runs in
// the folder of the Raft package, writes an overlay for `go build`, and prints a report as JSON.
//
// Usage: go run *.go OUTPUT_FOLDER TRACER_FOLDER [NAME=EXPRESSION...]
//
// The student's own Go compiles it, so it uses only the standard library of Go 1.16.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

type report struct {
	Error   string     `json:"error"`
	Mapping []*binding `json:"mapping"`
	// HasOverlay is false if a part of the state that every check needs was not found.
	HasOverlay bool `json:"hasOverlay"`
	// HasDaemons is true if the tester runs each node as a process.
	HasDaemons bool `json:"hasDaemons"`
}

// A lab is the type-checked Raft package.
type lab struct {
	fset  *token.FileSet
	files []*ast.File
	pkg   *types.Package
	info  *types.Info
	raft  *types.Named
	funcs map[types.Object]*ast.FuncDecl
	// testerFiles are the files of the tester's own package, which exists since 2025.
	testerFiles []string
}

// A userError ends the program with a message for the student.
type userError string

func fail(format string, args ...interface{}) {
	panic(userError(fmt.Sprintf(format, args...)))
}

func check(err error) {
	if err != nil {
		fail("cannot instrument the lab: %v", err)
	}
}

func main() {
	var result report
	defer func() {
		if problem := recover(); problem != nil {
			message, isForUser := problem.(userError)
			if !isForUser {
				panic(problem)
			}
			result = report{Error: string(message)}
		}
		check(json.NewEncoder(os.Stdout).Encode(result))
	}()
	l := load()
	m := infer(l, os.Args[3:])
	result.Mapping = m.bindings
	result.HasOverlay = m.get("term") != "" && m.get("leader") != "" && m.get("lock") != ""
	if result.HasOverlay {
		result.HasDaemons = writeOverlay(m, os.Args[1], os.Args[2])
	}
}

type listedPackage struct {
	ImportPath, Name, Dir, Export string
	GoFiles                       []string
	ImportMap                     map[string]string
}

// listPackages compiles the package. It returns the dependencies, followed by the package itself.
func listPackages() []listedPackage {
	var problems bytes.Buffer
	command := exec.Command("go", "list", "-export", "-deps", "-json", ".")
	command.Stderr = &problems
	output, err := command.Output()
	if err != nil {
		fail("expected a lab that compiles, got these errors. Fix them first:\n%s", strings.TrimSpace(problems.String()))
	}
	var all []listedPackage
	for decoder := json.NewDecoder(bytes.NewReader(output)); decoder.More(); {
		var listed listedPackage
		check(decoder.Decode(&listed))
		all = append(all, listed)
	}
	return all
}

func load() *lab {
	l := &lab{fset: token.NewFileSet(), funcs: map[types.Object]*ast.FuncDecl{}}
	all := listPackages()
	own := all[len(all)-1]
	exports := map[string]string{}
	for _, listed := range all {
		exports[listed.ImportPath] = listed.Export
		if listed.Name == "tester" {
			for _, name := range listed.GoFiles {
				l.testerFiles = append(l.testerFiles, filepath.Join(listed.Dir, name))
			}
		}
	}
	for _, name := range own.GoFiles {
		file, err := parser.ParseFile(l.fset, filepath.Join(own.Dir, name), nil, 0)
		check(err)
		l.files = append(l.files, file)
	}
	compiled := importer.ForCompiler(l.fset, "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(exports[path])
	})
	l.info = &types.Info{
		Types:      map[ast.Expr]types.TypeAndValue{},
		Defs:       map[*ast.Ident]types.Object{},
		Uses:       map[*ast.Ident]types.Object{},
		Selections: map[*ast.SelectorExpr]*types.Selection{},
	}
	config := types.Config{Importer: mappedImporter{compiled, own.ImportMap}}
	var err error
	l.pkg, err = config.Check(own.ImportPath, l.fset, l.files, l.info)
	check(err)
	l.inspect(func(node ast.Node) {
		if decl, ok := node.(*ast.FuncDecl); ok && decl.Body != nil {
			l.funcs[l.info.Defs[decl.Name]] = decl
		}
	})
	l.findRaft()
	return l
}

// A mappedImporter resolves the relative imports of the 2020 lab.
type mappedImporter struct {
	types.Importer
	paths map[string]string
}

func (m mappedImporter) Import(path string) (*types.Package, error) {
	if mapped, ok := m.paths[path]; ok {
		path = mapped
	}
	return m.Importer.Import(path)
}

func (l *lab) findRaft() {
	if object := l.pkg.Scope().Lookup("Raft"); object != nil {
		l.raft, _ = object.Type().(*types.Named)
	}
	constructor := l.constructor()
	if l.raft == nil || structOf(l.raft) == nil || constructor == nil || l.signature(constructor).Params().Len() < 4 || l.signature(constructor).Results().Len() != 1 {
		fail("expected the lab's struct Raft and its func Make(peers, me, persister, applyCh), found other declarations. Add the helper instead: raftarium see --helper go")
	}
	if l.pkg.Scope().Lookup("NewSee") != nil {
		fail("expected a lab without the helper see.go, found NewSee. Remove the helper, or use it: go test -v | raftarium see")
	}
}

func (l *lab) inspect(visit func(ast.Node)) {
	for _, file := range l.files {
		walk(file, visit)
	}
}

func walk(root ast.Node, visit func(ast.Node)) {
	ast.Inspect(root, func(node ast.Node) bool {
		if node != nil {
			visit(node)
		}
		return true
	})
}

func (l *lab) constructor() *ast.FuncDecl {
	return l.funcs[l.pkg.Scope().Lookup("Make")]
}

// method returns the declaration of a method of Raft, or nil.
func (l *lab) method(name string) *ast.FuncDecl {
	object, _, _ := types.LookupFieldOrMethod(l.raft, true, l.pkg, name)
	return l.funcs[object]
}

func (l *lab) signature(decl *ast.FuncDecl) *types.Signature {
	return l.info.Defs[decl.Name].Type().(*types.Signature)
}
