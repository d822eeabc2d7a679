// This file finds out where the value of a variable or field can come from. The analysis ignores
// the order of statements, and does not tell the instances of a struct apart.

package main

import (
	"go/ast"
	"go/token"
	"go/types"
)

type objectSet map[types.Object]bool

type flow struct {
	*lab
	inputs map[types.Object][]types.Object
	// incremented holds the variables to which 1 is added somewhere.
	incremented objectSet
	// shared holds the variables that sync/atomic writes.
	shared objectSet
	// boundaries are the fields of the state and of messages, at which a search ends.
	boundaries objectSet
}

func emptyFlow(l *lab) *flow {
	return &flow{l, map[types.Object][]types.Object{}, objectSet{}, objectSet{}, objectSet{}}
}

func newFlow(l *lab) *flow {
	f := emptyFlow(l)
	l.inspect(f.record)
	for _, decl := range l.funcs {
		results := l.signature(decl).Results()
		ast.Inspect(decl.Body, func(node ast.Node) bool {
			if statement, ok := node.(*ast.ReturnStmt); ok {
				f.assign(objectsOf(results), statement.Results)
			}
			_, isClosure := node.(*ast.FuncLit)
			return !isClosure
		})
	}
	return f
}

func objectsOf(tuple *types.Tuple) []types.Object {
	var all []types.Object
	for at := 0; at < tuple.Len(); at++ {
		all = append(all, tuple.At(at))
	}
	return all
}

// objectOf returns the variable, field, constant or function that an expression names, or nil.
func (l *lab) objectOf(expression ast.Expr) types.Object {
	switch e := expression.(type) {
	case *ast.Ident:
		return l.info.ObjectOf(e)
	case *ast.SelectorExpr:
		return l.info.ObjectOf(e.Sel)
	case *ast.ParenExpr:
		return l.objectOf(e.X)
	case *ast.StarExpr:
		return l.objectOf(e.X)
	case *ast.UnaryExpr:
		if e.Op == token.AND {
			return l.objectOf(e.X)
		}
	}
	return nil
}

// atomicCall splits a call of sync/atomic into the variable, the operation and its other arguments.
func (l *lab) atomicCall(call *ast.CallExpr) (ast.Expr, string, []ast.Expr) {
	callee := l.objectOf(call.Fun)
	selector, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || callee == nil || callee.Pkg() == nil || callee.Pkg().Path() != "sync/atomic" {
		return nil, "", nil
	}
	if l.info.Selections[selector] != nil {
		return selector.X, callee.Name(), call.Args
	}
	return call.Args[0], callee.Name(), call.Args[1:]
}

// isTransparent reports whether a call returns one of its arguments, apart from the type.
func (f *flow) isTransparent(call *ast.CallExpr) bool {
	callee := f.objectOf(call.Fun)
	return f.info.Types[call.Fun].IsType() || (callee != nil && len(call.Args) == 2 && matches(`^(int)?(min|max)(int)?\d*$`, callee.Name()))
}

// origins returns the objects that an expression copies or adds.
func (f *flow) origins(expression ast.Expr) []types.Object {
	switch e := expression.(type) {
	case *ast.ParenExpr:
		return f.origins(e.X)
	case *ast.TypeAssertExpr:
		return f.origins(e.X)
	case *ast.BinaryExpr:
		if e.Op == token.ADD || e.Op == token.SUB {
			return append(f.origins(e.X), f.origins(e.Y)...)
		}
	case *ast.CallExpr:
		if variable, _, _ := f.atomicCall(e); variable != nil {
			return f.origins(variable)
		}
		if f.isTransparent(e) {
			var all []types.Object
			for _, argument := range e.Args {
				all = append(all, f.origins(argument)...)
			}
			return all
		}
		if signature := f.calleeOf(e); signature != nil {
			return objectsOf(signature.Results())
		}
	}
	if object := f.objectOf(expression); object != nil {
		return []types.Object{object}
	}
	return nil
}

func (f *flow) calleeOf(call *ast.CallExpr) *types.Signature {
	if decl := f.funcs[f.objectOf(call.Fun)]; decl != nil {
		return f.signature(decl)
	}
	if _, isClosure := call.Fun.(*ast.FuncLit); isClosure {
		return f.info.TypeOf(call.Fun).(*types.Signature)
	}
	return nil
}

func (f *flow) assign(targets []types.Object, values []ast.Expr) {
	for at, target := range targets {
		if len(values) == len(targets) {
			f.inputs[target] = append(f.inputs[target], f.origins(values[at])...)
		} else if len(values) == 1 {
			if results := f.origins(values[0]); len(results) == len(targets) {
				f.inputs[target] = append(f.inputs[target], results[at])
			}
		}
	}
}

func (f *flow) record(node ast.Node) {
	var targets []types.Object
	switch n := node.(type) {
	case *ast.AssignStmt:
		for _, target := range n.Lhs {
			targets = append(targets, f.objectOf(target))
		}
		f.assign(targets, n.Rhs)
		if n.Tok == token.ADD_ASSIGN && types.ExprString(n.Rhs[0]) == "1" {
			f.incremented[targets[0]] = true
		}
	case *ast.IncDecStmt:
		f.incremented[f.objectOf(n.X)] = true
	case *ast.ValueSpec:
		for _, name := range n.Names {
			targets = append(targets, f.objectOf(name))
		}
		f.assign(targets, n.Values)
	case *ast.CompositeLit:
		fields := structOf(f.info.TypeOf(n))
		for at := 0; fields != nil && at < len(n.Elts); at++ {
			if pair, ok := n.Elts[at].(*ast.KeyValueExpr); ok {
				f.assign([]types.Object{f.objectOf(pair.Key)}, []ast.Expr{pair.Value})
			} else {
				f.assign([]types.Object{fields.Field(at)}, n.Elts[at:at+1])
			}
		}
	case *ast.CallExpr:
		if variable, _, values := f.atomicCall(n); len(values) > 0 {
			f.shared[f.objectOf(variable)] = true
			f.assign([]types.Object{f.objectOf(variable)}, values[len(values)-1:])
		} else if signature := f.calleeOf(n); signature != nil && !f.isTransparent(n) {
			f.assign(objectsOf(signature.Params()), n.Args)
		}
	}
}

// within returns the flow in a function and its callees, where append passes on its first argument.
func (f *flow) within(decl *ast.FuncDecl, depth int) *flow {
	local := emptyFlow(f.lab)
	for _, callee := range f.funcs {
		for _, result := range objectsOf(f.signature(callee).Results()) {
			local.inputs[result] = append(local.inputs[result], f.inputs[result]...)
		}
	}
	f.inspectCalls(decl, depth, func(node ast.Node) {
		local.record(node)
		if assignment, ok := node.(*ast.AssignStmt); ok {
			if call, ok := assignment.Rhs[0].(*ast.CallExpr); ok && types.ExprString(call.Fun) == "append" {
				local.assign([]types.Object{f.objectOf(assignment.Lhs[0])}, call.Args[:1])
			}
		}
	})
	return local
}

// sources returns the objects whose values can reach the targets without passing a boundary.
func (f *flow) sources(targets ...types.Object) objectSet {
	found := objectSet{}
	for queue := append([]types.Object{}, targets...); len(queue) > 0; queue = queue[1:] {
		if queue[0] == nil {
			continue
		}
		for _, input := range f.inputs[queue[0]] {
			if !found[input] && !f.boundaries[input] {
				queue = append(queue, input)
			}
			found[input] = true
		}
	}
	return found
}

// sourcesOf returns the objects whose values can reach an expression.
func (f *flow) sourcesOf(expression ast.Expr) objectSet {
	found := objectSet{}
	for _, origin := range f.origins(expression) {
		found[origin] = true
		if !f.boundaries[origin] {
			for source := range f.sources(origin) {
				found[source] = true
			}
		}
	}
	return found
}

// inspectCalls visits a function and the functions that it calls, down to the given depth.
func (f *flow) inspectCalls(decl *ast.FuncDecl, depth int, visit func(ast.Node)) {
	if decl == nil || depth < 0 {
		return
	}
	walk(decl.Body, func(node ast.Node) {
		visit(node)
		if call, ok := node.(*ast.CallExpr); ok {
			f.inspectCalls(f.funcs[f.objectOf(call.Fun)], depth-1, visit)
		}
	})
}
