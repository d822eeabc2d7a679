// This file inserts calls of the tracer into the source. No edit adds or removes a line break, so
// line numbers in panics stay right.

package main

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"sort"
	"strings"
)

// senderField is added to each request, because a solution need not say who sent it.
const senderField = "RaftariumSender"

type edit struct {
	from, to int
	text     string
}

type editor struct {
	fset  *token.FileSet
	edits map[string][]edit
}

func (e *editor) replace(from, to token.Pos, text string) {
	file := e.fset.File(from)
	e.edits[file.Name()] = append(e.edits[file.Name()], edit{file.Offset(from), file.Offset(to), text})
}

func (e *editor) insert(at token.Pos, text string) { e.replace(at, at, text) }

func (e *editor) apply(path string) []byte {
	source, err := os.ReadFile(path)
	check(err)
	edits := e.edits[path]
	sort.SliceStable(edits, func(a, b int) bool { return edits[a].from < edits[b].from })
	var result []byte
	done := 0
	for _, each := range edits {
		result = append(append(result, source[done:each.from]...), each.text...)
		done = each.to
	}
	return append(result, source[done:]...)
}

type rewriter struct {
	*mapping
	*editor
	// traced holds the fields whose assignments are recorded with their line.
	traced objectSet
	// applyMsg is the type of the messages on applyCh, or nil if it is not the lab's.
	applyMsg types.Type
	// The deliveries to a service are checked only if all sends of that type are traced.
	sends, tracedSends int
}

// writeOverlay writes overlay.json and its files. It reports whether nodes run as processes.
func writeOverlay(m *mapping, folder, tracerFolder string) bool {
	r := &rewriter{mapping: m, editor: &editor{m.fset, map[string][]edit{}}, traced: objectSet{}}
	for _, names := range tracedBindings {
		for _, name := range names {
			r.traced[m.objectFor(name)] = true
		}
	}
	for _, each := range m.rpcs {
		r.traced[m.objectFor(each.name("success"))] = true
	}
	delete(r.traced, nil)
	r.hookFunctions()
	r.declareApplyMsg()
	m.inspect(r.hookNode)
	r.insert(r.constructor().End(), fmt.Sprint(";const raftariumTracesSends = ", r.sends > 0 && r.sends == r.tracedSends))
	own := filepath.Dir(m.fset.File(m.files[0].Pos()).Name())
	files := map[string][]byte{filepath.Join(own, "raftarium_accessors.go"): generateAccessors(m)}
	tracerFiles, err := os.ReadDir(tracerFolder)
	check(err)
	for _, each := range tracerFiles {
		files[filepath.Join(own, "raftarium_"+each.Name())] = isolateTracer(filepath.Join(tracerFolder, each.Name()), m.pkg.Name())
	}
	hasDaemons := r.hookDaemons(files)
	for path := range r.edits {
		files[path] = r.apply(path)
	}
	replacements := map[string]string{}
	for path, content := range files {
		replacements[path] = filepath.Join(folder, filepath.Base(filepath.Dir(path))+"-"+filepath.Base(path))
		check(os.WriteFile(replacements[path], content, 0o600))
	}
	text, err := json.Marshal(map[string]interface{}{"Replace": replacements})
	check(err)
	check(os.WriteFile(filepath.Join(folder, "overlay.json"), text, 0o600))
	return hasDaemons
}

// names returns the names of parameters or results, and gives one to each that has none.
func (r *rewriter) names(list *ast.FieldList, prefix string) []string {
	var all []string
	for _, each := range list.List {
		if len(each.Names) == 0 {
			all = append(all, fmt.Sprint("raftarium", prefix, len(all)))
			if list.Opening.IsValid() {
				r.insert(each.Pos(), all[len(all)-1]+" ")
			} else {
				r.insert(each.Pos(), "("+all[len(all)-1]+" ")
				r.insert(each.End(), ")")
			}
		}
		for _, name := range each.Names {
			all = append(all, name.Name)
			if name.Name == "_" {
				all[len(all)-1] = fmt.Sprint("raftarium", prefix, len(all)-1)
				r.replace(name.Pos(), name.End(), all[len(all)-1])
			}
		}
	}
	return all
}

func (r *rewriter) hookFunctions() {
	prepend := func(decl *ast.FuncDecl, format string, args ...interface{}) {
		r.insert(decl.Body.Lbrace+1, fmt.Sprintf(format, args...)+";")
	}
	node := func(decl *ast.FuncDecl) string { return "raftariumNodeOf(" + r.names(decl.Recv, "Receiver")[0] + ")" }
	constructor := r.constructor()
	params, result := r.names(constructor.Type.Params, "Param"), r.names(constructor.Type.Results, "Result")[0]
	prepend(constructor, "defer func(n *raftariumNode) { n.attach(%s) }(raftariumStart(%s, int(%s), %s))", result, params[0], params[1], params[3])
	if decl := r.method("Kill"); decl != nil {
		prepend(decl, "%s.stop()", node(decl))
	}
	if decl := r.method("Start"); decl != nil {
		prepend(decl, `%s.dependOn("Start")`, node(decl))
	}
	if decl := r.method("Snapshot"); decl != nil && decl.Type.Params.NumFields() == 2 {
		prepend(decl, "%s.snapshot(int(%s))", node(decl), r.names(decl.Type.Params, "Param")[0])
	}
	if decl := r.method("GetState"); decl != nil && decl.Type.Results.NumFields() == 2 {
		results := r.names(decl.Type.Results, "Result")
		prepend(decl, "defer func() { %s.reported(int(%s), %s) }()", node(decl), results[0], results[1])
	}
	for _, each := range r.rpcs {
		params := r.names(each.handler.Type.Params, "Param")
		if !isPointer(r.signature(each.handler).Params().At(0).Type()) {
			params[0] = "&" + params[0]
		}
		prepend(each.handler, "defer %s.handle(%q, %s, %s)()", node(each.handler), each.handler.Name.Name, params[0], params[1])
	}
}

func (r *rewriter) isRequest(t types.Type) bool {
	for _, each := range r.rpcs {
		if t != nil && structOf(t) == structOf(each.args) && each.args.Obj().Pkg() == r.pkg {
			return true
		}
	}
	return false
}

func (r *rewriter) hookNode(node ast.Node) {
	switch n := node.(type) {
	case *ast.BlockStmt:
		r.hookStatements(n.List)
	case *ast.CaseClause:
		r.hookStatements(n.Body)
	case *ast.CommClause:
		if send, ok := n.Comm.(*ast.SendStmt); ok && r.isApplyChannel(send.Chan) {
			r.insert(n.Colon+1, "raftariumWrites("+types.ExprString(send.Chan)+");")
		}
		r.hookStatements(n.Body)
	case *ast.SendStmt:
		if r.maySendApplyMsg(n) {
			r.sends++
		}
	case *ast.CallExpr:
		r.hookCall(n)
	case *ast.RangeStmt:
		// The tester's side of the channel shows the order in which entries were really applied.
		if name, ok := n.Key.(*ast.Ident); ok && name.Name != "_" && r.isApplyChannel(n.X) {
			r.insert(n.Body.Lbrace+1, fmt.Sprintf("raftariumApplied(%s, %s);", types.ExprString(n.X), name.Name))
		}
	case *ast.StructType:
		if r.isRequest(r.info.TypeOf(n)) {
			r.insert(n.Fields.Opening+1, senderField+" int;")
		}
	case *ast.CompositeLit:
		if r.isRequest(r.info.TypeOf(n)) {
			key := senderField + ":"
			if len(n.Elts) > 0 {
				if _, isKeyed := n.Elts[0].(*ast.KeyValueExpr); !isKeyed {
					key = ""
				}
			}
			r.insert(n.Lbrace+1, key+"raftariumBuilt(),")
		}
	}
}

func (r *rewriter) isApplyChannel(expression ast.Expr) bool {
	channel, ok := r.info.TypeOf(expression).Underlying().(*types.Chan)
	return ok && isPath(expression) && strings.HasSuffix(channel.Elem().String(), ".ApplyMsg")
}

// isPath reports whether an expression, such as rf.log, can be evaluated twice.
func isPath(expression ast.Expr) bool {
	if selector, ok := expression.(*ast.SelectorExpr); ok {
		return isPath(selector.X)
	}
	_, ok := expression.(*ast.Ident)
	return ok
}

func (r *rewriter) hookCall(call *ast.CallExpr) {
	if lock := r.lockCall(call); lock != nil {
		address := "&"
		if isPointer(lock.of) || types.IsInterface(lock.of) {
			address = ""
		}
		r.insert(lock.receiver.Pos(), "raftarium"+lock.method+"Of("+address)
		r.insert(lock.receiver.End(), lock.embedded+")")
		return
	}
	selector, ok := call.Fun.(*ast.SelectorExpr)
	if ok && selector.Sel.Name == "Call" && len(call.Args) == 3 && r.info.Selections[selector] != nil &&
		matches(`^\*.*labrpc"?\.clientend$`, r.info.TypeOf(selector.X).String()) {
		r.insert(selector.X.Pos(), "raftariumEndOf(")
		r.insert(selector.X.End(), ")")
	}
}

func (r *rewriter) hookStatements(statements []ast.Stmt) {
	for _, statement := range statements {
		var targets []ast.Expr
		switch s := statement.(type) {
		case *ast.AssignStmt:
			targets = append(r.writtenByCalls(s.Rhs...), s.Lhs...)
		case *ast.ReturnStmt:
			targets = r.writtenByCalls(s.Results...)
		case *ast.IncDecStmt:
			targets = []ast.Expr{s.X}
		case *ast.SendStmt:
			if r.isApplyChannel(s.Chan) {
				r.insert(s.Pos(), "raftariumWrites("+types.ExprString(s.Chan)+");")
			}
			r.hookSend(s)
		case *ast.SelectStmt:
			r.hookSelect(s)
		case *ast.RangeStmt:
			if r.isApplyChannel(s.X) {
				r.insert(s.Pos(), "raftariumReads();")
			}
		case *ast.ExprStmt:
			targets = r.writtenByCalls(s.X)
		}
		for _, target := range targets {
			if address := r.tracedAddress(target); address != "" {
				r.insert(statement.Pos(), "raftariumWrites("+address+");")
			}
		}
	}
}

// writtenByCalls returns the destinations of those expressions that call copy or sync/atomic.
func (r *rewriter) writtenByCalls(expressions ...ast.Expr) (targets []ast.Expr) {
	for _, expression := range expressions {
		if call, ok := expression.(*ast.CallExpr); ok {
			if variable, _, values := r.atomicCall(call); len(values) > 0 {
				targets = append(targets, variable)
			} else if types.ExprString(call.Fun) == "copy" {
				targets = append(targets, call.Args[0])
			}
		}
	}
	return targets
}

// tracedAddress returns the address of the traced field that an assignment changes, if there is one.
func (r *rewriter) tracedAddress(target ast.Expr) string {
	switch t := target.(type) {
	case *ast.SelectorExpr:
		if !isPath(t) {
			return r.tracedAddress(t.X)
		}
		if r.traced[r.objectOf(t)] {
			return "&" + types.ExprString(t)
		}
		// An assignment of a whole struct changes the traced fields in it.
		for _, inner := range r.fieldsOf(types.ExprString(t), r.info.TypeOf(t)) {
			if r.traced[inner.Var] && len(inner.pointers) == 0 && !isPointer(r.info.TypeOf(t)) {
				return "&" + inner.path
			}
		}
	case *ast.StarExpr:
		// The methods of a named slice assign through their receiver.
		if log := r.objectFor("log"); log != nil && isPath(t.X) && types.Identical(r.info.TypeOf(t), log.Type()) {
			return types.ExprString(t.X)
		}
		return r.tracedAddress(t.X)
	case *ast.IndexExpr:
		return r.tracedAddress(t.X)
	case *ast.SliceExpr:
		return r.tracedAddress(t.X)
	case *ast.ParenExpr:
		return r.tracedAddress(t.X)
	case *ast.UnaryExpr:
		return r.tracedAddress(t.X)
	}
	return ""
}

// isolateTracer moves the tracer into the student's package, and renames its imports so that they
// cannot collide with the identifiers there.
func isolateTracer(path, packageName string) []byte {
	e := &editor{token.NewFileSet(), map[string][]edit{}}
	file, err := parser.ParseFile(e.fset, path, nil, 0)
	check(err)
	e.replace(file.Name.Pos(), file.Name.End(), packageName)
	imported := map[string]bool{}
	for _, each := range file.Imports {
		name := filepath.Base(strings.Trim(each.Path.Value, `"`))
		imported[name] = true
		e.insert(each.Pos(), "raftarium_"+name+" ")
	}
	walk(file, func(node ast.Node) {
		if selector, ok := node.(*ast.SelectorExpr); ok && imported[types.ExprString(selector.X)] {
			e.insert(selector.Pos(), "raftarium_")
		}
	})
	return e.apply(path)
}
