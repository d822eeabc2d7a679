// This file finds the RPC handlers, and infers the meaning of the fields of their messages.

package main

import (
	"go/ast"
	"go/constant"
	"go/types"
	"sort"
	"strings"
)

type rpc struct {
	handler *ast.FuncDecl
	// kind is RequestVote, PreVote, AppendEntries or InstallSnapshot, or empty for another RPC.
	kind                    string
	args, reply             *types.Named
	argsFields, replyFields []field
}

// name returns the name of the binding for a field of Figure 2 in this RPC.
func (r *rpc) name(meaning string) string {
	return r.handler.Name.Name + "." + meaning
}

func (m *mapping) findRPCs() {
	called := map[string]bool{}
	for _, typed := range m.info.Types {
		if typed.Value != nil && typed.Value.Kind() == constant.String {
			called[strings.TrimPrefix(constant.StringVal(typed.Value), "Raft.")] = true
		}
	}
	for at := 0; at < m.raft.NumMethods(); at++ {
		handler := m.funcs[m.raft.Method(at)]
		if handler == nil || !handler.Name.IsExported() || !called[handler.Name.Name] {
			continue
		}
		params := m.signature(handler).Params()
		if params.Len() != 2 || !isPointer(params.At(1).Type()) {
			continue
		}
		args, _ := dereference(params.At(0).Type()).(*types.Named)
		reply, _ := dereference(params.At(1).Type()).(*types.Named)
		if args == nil || reply == nil || structOf(args) == nil {
			continue
		}
		found := &rpc{handler, "", args, reply, m.fieldsOf("args", args), m.fieldsOf("reply", reply)}
		found.kind = kindOf(found)
		m.rpcs = append(m.rpcs, found)
		for _, each := range append(found.argsFields, found.replyFields...) {
			m.boundaries[each.Var] = true
		}
	}
	sort.Slice(m.rpcs, func(a, b int) bool { return m.rpcs[a].name("") < m.rpcs[b].name("") })
}

func kindOf(r *rpc) string {
	name := r.handler.Name.Name
	hasBytes := len(filter(r.argsFields, func(f field) bool { return f.Type().String() == "[]byte" })) > 0
	switch {
	case matches(`snap`, name):
		return "InstallSnapshot"
	case matches(`append|heart|entr`, name) || len(filter(r.argsFields, isEntryList)) > 0:
		return "AppendEntries"
	case hasBytes:
		return "InstallSnapshot"
	case matches(`prevote`, name):
		return "PreVote"
	case matches(`vote|elect`, name) || len(filter(r.replyFields, isBoolean)) == 1:
		return "RequestVote"
	}
	return ""
}

// positionPrefixes are the prefixes that Figure 2 gives to the log position in each request.
var positionPrefixes = map[string]string{
	"RequestVote": "lastLog", "PreVote": "lastLog", "AppendEntries": "prevLog", "InstallSnapshot": "lastIncluded",
}

const positionWords = `pre|before|last|includ|snap|log`

func (m *mapping) inferMessages(r *rpc) {
	if r.kind == "" {
		m.bind(binding{Name: r.name("ignore"), Evidence: "not an RPC of Figure 2; bind it to true", IsUncertain: true}, nil)
		return
	}
	all := append(append([]field{}, r.argsFields...), r.replyFields...)
	bind := func(inferred binding) { m.bind(inferred, all) }
	integers := filter(r.argsFields, isInteger)
	reported := m.sources(m.resultOf("GetState", 0))
	copiesTerm := clue{3, "copied from the term", func(f field) bool {
		for source := range m.sources(f.Var) {
			if reported[source] && m.boundaries[source] {
				return true
			}
		}
		return false
	}}
	termClues := []clue{named(3, `term|epoch`), named(2, `^(cur(rent)?|leaders?|candidates?|follower|reply)?term$`), copiesTerm, named(-5, positionWords+`|conflict|^x`)}
	bind(best(r.name("term"), integers, termClues...))
	// A separate heartbeat has no position, and neither has a request in the first part of the lab.
	isBare := len(integers) <= 2 || matches(`heart`, r.handler.Name.Name)
	prefix := positionPrefixes[r.kind]
	positions := filter(integers, func(f field) bool { return f.isNamed(positionWords) && !f.isNamed(`commit`) })
	hasPositionNames := len(positions) > 0
	if !hasPositionNames {
		positions = filter(integers, func(f field) bool {
			return f.Var != m.find(r.name("term")).field.Var && !f.isNamed(`commit|id$|^(leader|candidate|server|peer)(index|idx)$`)
		})
	}
	indexes := filter(positions, func(f field) bool { return !f.isNamed(`term|epoch`) })
	terms := filter(positions, func(f field) bool { return f.isNamed(`term|epoch`) })
	exact := strings.ToLower(prefix)
	// No message can confirm these fields, so their names must.
	weight := 1
	if hasPositionNames {
		weight = certainScore
	}
	bind(optional(best(r.name(prefix+"Index"), indexes, named(weight, `ind|idx|id$`), named(2, exact[:3]), named(2, `^`+exact+`index$`)), isBare))
	// The term of the position may be misspelled, but it is still copied from a log entry.
	copiesEntryTerm := clue{certainScore, "copied from an entry's term", func(f field) bool { return len(terms) == 0 && m.copiesEntryTerm(f) }}
	bind(optional(best(r.name(prefix+"Term"), append(filter(integers, copiesEntryTerm.holds), terms...), copiesEntryTerm, named(weight, `term|epoch`), named(2, exact[:3]), named(2, `^`+exact+`term$`)), isBare))
	switch r.kind {
	case "AppendEntries":
		lists := filter(r.argsFields, isEntryList)
		bind(optional(best(r.name("entries"), lists, sole(lists), named(3, `entr|log`)), isBare))
		bind(optional(best(r.name("leaderCommit"), integers, named(3, `comm?it`), named(-2, `term`)), isBare))
	case "RequestVote":
		if flag := best(r.name("preVote"), filter(r.argsFields, isBoolean), named(3, `pre`)); flag.Expression != "" || m.corrections[flag.Name] != "" {
			bind(flag)
		}
	}
	replyIntegers := filter(r.replyFields, isInteger)
	bind(optional(best(r.name("replyTerm"), replyIntegers, termClues...), len(replyIntegers) == 0))
	if r.kind != "InstallSnapshot" {
		flags := filter(r.replyFields, isBoolean)
		// Even the only flag may mean the opposite, which would look like a violation.
		isSole := clue{1, "the only flag", func(field) bool { return len(flags) == 1 }}
		success := best(r.name("success"), flags, isSole, named(3, `suc|grant|^(ok|yes)$|accept|agree|^vote`), named(2, `suc|grant`), named(-5, `reject|fail|conflict|refus|den[iy]|not|unsuc`))
		if len(flags) == 0 {
			success = optional(m.inferStatus(r, success), isBare)
		}
		bind(success)
	}
}

func (m *mapping) copiesEntryTerm(f field) bool {
	for _, list := range filter(m.state, isEntryList) {
		for _, inner := range m.fieldsOf("entry", elementOf(list.Type())) {
			if inner.isNamed(`term|epoch`) && m.sources(f.Var)[inner.Var] {
				return true
			}
		}
	}
	return false
}

// inferStatus finds the constant that means success in a reply that has a status instead of a flag.
func (m *mapping) inferStatus(r *rpc, missing binding) binding {
	var found []binding
	for _, f := range r.replyFields {
		for source := range m.sources(f.Var) {
			_, isConstant := source.(*types.Const)
			if isConstant && source.Parent() == m.pkg.Scope() && matches(`^matched$|ok$|succe(ss|eded)$|(accept|grant)ed$`, source.Name()) && !matches(`no|un`, source.Name()) {
				found = append(found, binding{missing.Name, f.value() + " == " + source.Name(), "the name of the constant", false, f})
			}
		}
	}
	if len(found) != 1 {
		return missing
	}
	return found[0]
}

// resultOf returns a result of a method of Raft, or nil.
func (m *mapping) resultOf(method string, at int) types.Object {
	if decl := m.method(method); decl != nil && at < m.signature(decl).Results().Len() {
		return m.signature(decl).Results().At(at)
	}
	return nil
}

// messageFields returns the fields that have a meaning in the RPCs of one kind.
func (m *mapping) messageFields(kind, meaning string) []types.Object {
	var all []types.Object
	for _, each := range m.rpcs {
		if object := m.objectFor(each.name(meaning)); each.kind == kind && object != nil {
			all = append(all, object)
		}
	}
	return all
}
