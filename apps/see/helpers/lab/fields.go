// This file lists the fields of a struct, including nested ones, and classifies their types.

package main

import (
	"go/types"
	"regexp"
	"strings"
)

// A field is reachable from a root variable, such as rf.log.entries from rf.
type field struct {
	*types.Var
	path string
	// pointers are the prefixes of the path that may be nil.
	pointers []string
	// isShared is true if the code uses the functions of sync/atomic on the field.
	isShared bool
}

const fieldDepthMax = 4

func (l *lab) fieldsOf(root string, of types.Type) []field {
	var all []field
	var visit func(parent field, of types.Type, outer []*types.Struct)
	visit = func(parent field, of types.Type, outer []*types.Struct) {
		fields := structOf(of)
		if fields == nil || len(outer) == fieldDepthMax {
			return
		}
		for _, other := range outer {
			if other == fields {
				return
			}
		}
		for at := 0; at < fields.NumFields(); at++ {
			variable := fields.Field(at)
			if variable.Name() == "_" || (!variable.Exported() && variable.Pkg() != l.pkg) {
				continue
			}
			child := field{variable, parent.path + "." + variable.Name(), parent.pointers, false}
			if isPointer(variable.Type()) {
				child.pointers = append(append([]string{}, parent.pointers...), child.path)
			}
			all = append(all, child)
			visit(child, variable.Type(), append(outer, fields))
		}
	}
	visit(field{path: root}, of, nil)
	return all
}

// value returns the expression that reads the field.
func (f field) value() string {
	if isAtomic(f.Type()) {
		return f.path + ".Load()"
	}
	if basic, ok := f.Type().(*types.Basic); ok && f.isShared {
		// A plain read would be a data race in code that has none.
		return "atomic.Load" + strings.ToUpper(basic.Name()[:1]) + basic.Name()[1:] + "(&" + f.path + ")"
	}
	if isPointer(f.Type()) {
		return "(*" + f.path + ")"
	}
	return f.path
}

// isNamed matches the field's path without its root, in lower case and without separators.
func (f field) isNamed(pattern string) bool {
	path := f.path[strings.Index(f.path, ".")+1:]
	return matches(pattern, strings.NewReplacer(".", "", "_", "").Replace(path))
}

func matches(pattern, text string) bool {
	return regexp.MustCompile(pattern).MatchString(strings.ToLower(text))
}

func filter(all []field, keep func(field) bool) []field {
	var kept []field
	for _, each := range all {
		if keep(each) {
			kept = append(kept, each)
		}
	}
	return kept
}

func isPointer(t types.Type) bool {
	_, ok := t.Underlying().(*types.Pointer)
	return ok
}

func dereference(t types.Type) types.Type {
	if pointer, ok := t.Underlying().(*types.Pointer); ok {
		return pointer.Elem()
	}
	return t
}

func structOf(t types.Type) *types.Struct {
	fields, _ := dereference(t).Underlying().(*types.Struct)
	return fields
}

// elementOf returns the element type of a slice, or nil for another type.
func elementOf(t types.Type) types.Type {
	if slice, ok := dereference(t).Underlying().(*types.Slice); ok {
		return slice.Elem()
	}
	return nil
}

func isAtomic(t types.Type) bool {
	return strings.HasPrefix(dereference(t).String(), "sync/atomic.")
}

func hasKind(t types.Type, kind types.BasicInfo, atomicPattern string) bool {
	if basic, ok := dereference(t).Underlying().(*types.Basic); ok {
		return basic.Info()&kind != 0
	}
	return isAtomic(t) && matches(atomicPattern, t.String())
}

func isInteger(f field) bool { return hasKind(f.Type(), types.IsInteger, `int\d+$`) }
func isBoolean(f field) bool { return hasKind(f.Type(), types.IsBoolean, `bool$`) }

func isEntryList(f field) bool {
	return elementOf(f.Type()) != nil && structOf(elementOf(f.Type())) != nil
}
