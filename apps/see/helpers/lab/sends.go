// This file surrounds the sends on applyCh with calls of the tracer.

package main

import (
	"fmt"
	"go/ast"
	"go/types"
)

// declareApplyMsg gives the tracer a name for the type of the messages, which may be in another package.
func (r *rewriter) declareApplyMsg() {
	name := "interface{}"
	for _, param := range r.constructor().Type.Params.List {
		if channel, ok := param.Type.(*ast.ChanType); ok && r.applyMsg == nil {
			if field, _, _ := types.LookupFieldOrMethod(r.info.TypeOf(channel.Value), true, r.pkg, "CommandValid"); field != nil {
				name, r.applyMsg = types.ExprString(channel.Value), r.info.TypeOf(channel.Value)
			}
		}
	}
	r.insert(r.constructor().End(), ";type raftariumApplyMsg = "+name)
}

func (r *rewriter) sendsApplyMsg(send *ast.SendStmt) bool {
	channel, ok := r.info.TypeOf(send.Chan).Underlying().(*types.Chan)
	return ok && r.applyMsg != nil && types.Identical(channel.Elem(), r.applyMsg)
}

// maySendApplyMsg includes the sends of generic code. Go 1.16 does not have the type TypeParam.
func (r *rewriter) maySendApplyMsg(send *ast.SendStmt) bool {
	return r.sendsApplyMsg(send) || fmt.Sprintf("%T", r.info.TypeOf(send.Value)) == "*types.TypeParam"
}

// beginSend opens a block before the statement that contains a send, and declares a raftariumSend in
// it. It returns the variable's name, or an empty string if the send is not traced.
func (r *rewriter) beginSend(statement, candidate ast.Stmt) string {
	send, ok := candidate.(*ast.SendStmt)
	if !ok || !r.sendsApplyMsg(send) || !isPath(send.Chan) {
		return ""
	}
	r.tracedSends++
	name := fmt.Sprint("raftariumSend", r.tracedSends)
	r.insert(statement.Pos(), "{var "+name+" raftariumSend;")
	r.insert(send.Value.Pos(), name+".begin("+types.ExprString(send.Chan)+", ")
	r.insert(send.Value.End(), ")")
	return name
}

func (r *rewriter) hookSend(send *ast.SendStmt) {
	if name := r.beginSend(send, send); name != "" {
		r.insert(send.End(), ";"+name+".end(true)}")
	}
}

func (r *rewriter) hookSelect(statement *ast.SelectStmt) {
	for _, sending := range statement.Body.List {
		if name := r.beginSend(statement, sending.(*ast.CommClause).Comm); name != "" {
			for _, chosen := range statement.Body.List {
				r.insert(chosen.(*ast.CommClause).Colon+1, fmt.Sprintf("%s.end(%t);", name, chosen == sending))
			}
			r.insert(statement.End(), "}")
		}
	}
}
