// This file defines the mapping from the terms of Figure 2 to a solution's own expressions, and
// how evidence selects among the candidates for one of them.

package main

import (
	"go/parser"
	"go/types"
	"sort"
	"strings"
)

type binding struct {
	Name string `json:"name"`
	// Expression is Go code, or empty if nothing was found.
	Expression string `json:"expression"`
	Evidence   string `json:"evidence"`
	// IsUncertain makes the runs inconclusive that depend on the binding.
	IsUncertain bool `json:"isUncertain"`
	// field is the field that the expression reads. Its Var is nil if there is none.
	field field
}

type mapping struct {
	*flow
	bindings    []*binding
	corrections map[string]string
	state       []field
	rpcs        []*rpc
}

func infer(l *lab, corrections []string) *mapping {
	m := &mapping{flow: newFlow(l), corrections: map[string]string{}}
	persister := ""
	for _, f := range l.fieldsOf("rf", l.raft) {
		if types.Identical(f.Type(), l.signature(l.constructor()).Params().At(2).Type()) {
			persister = f.path + "."
		} else if persister == "" || !strings.HasPrefix(f.path, persister) {
			f.isShared = m.shared[f.Var]
			m.state = append(m.state, f)
		}
	}
	for _, correction := range corrections {
		pair := strings.SplitN(correction, "=", 2)
		if _, err := parser.ParseExpr(pair[1]); err != nil && pair[1] != "" {
			fail("expected a Go expression in --bind %s, got a syntax error: %v", correction, err)
		}
		m.corrections[pair[0]] = pair[1]
	}
	m.findRPCs()
	for _, each := range m.state {
		m.boundaries[each.Var] = true
	}
	for _, each := range m.rpcs {
		m.inferMessages(each)
	}
	messageCount := len(m.bindings)
	m.inferState()
	m.bindings = append(m.bindings[messageCount:], m.bindings[:messageCount]...)
	var names []string
	for _, each := range m.bindings {
		names = append(names, each.Name)
	}
	for name := range m.corrections {
		if m.find(name) == nil {
			fail("expected --bind with one of these names, got '%s': %s", name, strings.Join(names, ", "))
		}
	}
	return m
}

func (m *mapping) find(name string) *binding {
	for _, each := range m.bindings {
		if each.Name == name {
			return each
		}
	}
	return nil
}

// get returns the expression for a name, or an empty string.
func (m *mapping) get(name string) string {
	if found := m.find(name); found != nil {
		return found.Expression
	}
	return ""
}

// objectFor returns the field that a name is bound to, or nil.
func (m *mapping) objectFor(name string) types.Object {
	if found := m.find(name); found != nil && found.field.Var != nil {
		return found.field.Var
	}
	return nil
}

// bind adds an inferred binding, or the student's correction of it.
func (m *mapping) bind(inferred binding, fields []field) *binding {
	if existing := m.find(inferred.Name); existing != nil {
		return existing
	}
	if expression, ok := m.corrections[inferred.Name]; ok {
		// A correction that only adds to the inferred field, as in commitIndex+offset, keeps that field.
		for _, operand := range strings.FieldsFunc(expression, func(r rune) bool { return strings.ContainsRune("+- ()", r) }) {
			if operand == inferred.field.path {
				fields = []field{inferred.field}
			}
		}
		inferred = binding{Name: inferred.Name, Expression: expression, Evidence: "given with --bind"}
		for _, each := range fields {
			if strings.Contains(expression, each.path) && len(each.path) > len(inferred.field.path) {
				inferred.field = each
			}
		}
	}
	m.bindings = append(m.bindings, &inferred)
	return &inferred
}

// A clue is evidence for or against a candidate.
type clue struct {
	weight int
	text   string
	holds  func(field) bool
}

// certainScore is the least score that decides. A name alone reaches it only if it is Figure 2's.
const certainScore = 3

// best returns a binding to the candidate with the most evidence. A close second makes it uncertain.
func best(name string, candidates []field, clues ...clue) binding {
	scores, evidence := map[string]int{}, map[string][]string{}
	for _, candidate := range candidates {
		for _, each := range clues {
			if each.holds(candidate) {
				scores[candidate.path] += each.weight
				if each.text != "" {
					evidence[candidate.path] = append(evidence[candidate.path], each.text)
				}
			}
		}
	}
	ranked := filter(candidates, func(f field) bool { return scores[f.path] > 0 })
	sort.SliceStable(ranked, func(a, b int) bool { return scores[ranked[a].path] > scores[ranked[b].path] })
	if len(ranked) == 0 {
		return binding{Name: name, Evidence: "not found", IsUncertain: true}
	}
	top := ranked[0]
	result := binding{name, top.value(), strings.Join(evidence[top.path], ", "), scores[top.path] < certainScore, top}
	if len(ranked) > 1 && scores[top.path]-scores[ranked[1].path] < 2 {
		result.IsUncertain = true
		result.Evidence = "it could also be " + ranked[1].path
	}
	return result
}

// optional accepts that nothing was found, as in a lab whose later parts are not written yet.
func optional(inferred binding, isOptional bool) binding {
	if inferred.Expression == "" && isOptional {
		inferred.IsUncertain = false
	}
	return inferred
}

func named(weight int, pattern string) clue {
	text := "its name"
	if weight < 0 {
		text = ""
	}
	return clue{weight, text, func(f field) bool { return f.isNamed(pattern) }}
}

func among(weight int, text string, objects objectSet) clue {
	return clue{weight, text, func(f field) bool { return objects[f.Var] }}
}

func sole(candidates []field) clue {
	return clue{certainScore, "the only one of its type", func(field) bool { return len(candidates) == 1 }}
}

// assignedFrom holds for a field that can receive the value of one of the origins.
func (m *mapping) assignedFrom(weight int, text string, origins ...types.Object) clue {
	return clue{weight, text, func(f field) bool {
		sources := m.sources(f.Var)
		for _, origin := range origins {
			if sources[origin] {
				return true
			}
		}
		return false
	}}
}
