package raft // Use your own package. Logs the events of one Raft node. Usage: go test -v ./... | raftarium see

// The imports are renamed so that they cannot collide with identifiers in your package.
import (
	seeencoding "encoding"
	seejson "encoding/json"
	seefmt "fmt"
	seeos "os"
	seereflect "reflect"
	seeregexp "regexp"
	seedebug "runtime/debug"
	seeatomic "sync/atomic"
	seetime "time"
	seeutf8 "unicode/utf8"
)

// See prints the events of one start of a node. It compiles with Go 1.15 and newer.
// Export the fields of your entries, commands and messages, or tag those that are local to a node with `json:"-"`.
type See struct {
	node       interface{}
	life, last string
	first      int
	log        []interface{}
}

type seeEvent map[string]interface{}

var (
	seeStarts int64
	seeCaller = seeregexp.MustCompile(`(?s)^goroutine (\d+).*\.(Test\w*)([.(])[^\n]*\n[^\n]*\ntesting\.tRunner\(`)
	// Matches the name and type of a field for a channel, a function, a lock or protobuf's bookkeeping.
	seeNotData = seeregexp.MustCompile(`^sizeCache |^\w+ \*?((<-)?chan\b|func\(|sync\.|context\.|impl\.MessageState)`)
)

// NewSee must be called at each start of a node. peers is the node names, or their count if they are 0, 1, 2...
func NewSee(node, peers interface{}) *See {
	s := &See{node: node, life: seefmt.Sprintf("%x-%d", seetime.Now().UnixNano(), seeatomic.AddInt64(&seeStarts, 1))}
	event := seeEvent{"peers": peers}
	// The stack names the test, which keeps parallel tests apart. A subtest is identified by its goroutine.
	if caller := seeCaller.FindStringSubmatch(string(seedebug.Stack())); caller != nil {
		if event["run"] = caller[2]; caller[3] == "." {
			event["run"] = caller[2] + "/#" + caller[1]
		}
	}
	s.print("start", event)
	return s
}

// State must be called before each mu.Unlock(). commit counts the committed entries; first is the 1-based index of log[0].
func (s *See) State(role, term, vote, commit interface{}, first int, log interface{}) {
	state := seeEvent{"role": seefmt.Sprint(role), "term": term, "vote": vote, "commit": commit, "first": first}
	if log == nil {
		log = []int{}
	}
	entries := seereflect.ValueOf(log)
	now := make([]interface{}, entries.Len())
	for i := range now {
		now[i] = entries.Index(i).Interface()
	}
	text, _ := seejson.Marshal(state)
	same, offset := 0, first-s.first
	for offset >= 0 && same < len(now) && offset+same < len(s.log) && seereflect.DeepEqual(now[same], s.log[offset+same]) {
		same++
	}
	if s.last == "" || same < len(now) || offset+same < len(s.log) { // print only the log suffix that changed
		state["from"], state["log"] = first+same, now[same:]
	} else if string(text) == s.last {
		return
	}
	s.last, s.first, s.log = string(text), first, now
	s.print("state", state)
}

// Sent must be called before you send a request or a reply, and Got before you handle it. They and Stop need no lock.
func (s *See) Sent(to, m interface{})  { s.print("send", seeEvent{"to": to, "message": m}) }
func (s *See) Got(from, m interface{}) { s.print("got", seeEvent{"from": from, "message": m}) }

// Applied must be called for each entry that the state machine applies, in that order.
func (s *See) Applied(index int, command interface{}) {
	event := seeEvent{"index": index, "command": command}
	if value := seereflect.Indirect(seereflect.ValueOf(command)); value.Kind() == seereflect.Struct {
		event["commandType"] = value.Type().Name()
	}
	s.print("applied", event)
}

// Restored must be called when the state machine loads a snapshot that ends at index.
func (s *See) Restored(index int) { s.print("applied", seeEvent{"index": index, "snapshot": true}) }

// Stop marks the node as killed. Whatever it prints afterward is not held against it.
func (s *See) Stop() { s.print("stop", seeEvent{}) }

func (s *See) print(kind string, event seeEvent) {
	event["node"], event["life"], event["us"] = s.node, s.life, seetime.Now().UnixNano()/1000
	text, err := seejson.Marshal(event)
	if err == nil {
		err = seeCheck(seereflect.ValueOf(event))
	}
	if err != nil && kind != "error" {
		s.print("error", seeEvent{"error": err.Error()})
	}
	if text != nil {
		seefmt.Fprintf(seeos.Stdout, `{"raft":%q,%s`+"\n", kind, text[1:])
	}
}

// seeCheck returns an error if encoding/json omits a part of the value. Printing unexported fields instead would
// blame correct programs, because an RPC does not carry them to the other nodes.
func seeCheck(value seereflect.Value) (err error) {
	if !value.IsValid() || seeEncodesItself(value) || value.CanAddr() && seeEncodesItself(value.Addr()) {
		return nil
	}
	switch value.Kind() {
	case seereflect.Ptr, seereflect.Interface:
		return seeCheck(value.Elem())
	case seereflect.String:
		if !seeutf8.ValidString(value.String()) {
			return seefmt.Errorf("expected UTF-8, got the string %.20q; use []byte for binary data", value)
		}
	case seereflect.Slice, seereflect.Array:
		for i := 0; err == nil && i < value.Len() && value.Type().Elem().Kind() != seereflect.Uint8; i++ {
			err = seeCheck(value.Index(i))
		}
	case seereflect.Map:
		for pairs := value.MapRange(); err == nil && pairs.Next(); {
			err = seeCheck(pairs.Value())
		}
	case seereflect.Struct:
		for i := 0; err == nil && i < value.NumField(); i++ {
			field, inner := value.Type().Field(i), value.Field(i)
			isEmbedded := field.Anonymous && seereflect.Indirect(inner).Kind() == seereflect.Struct
			switch {
			case field.Tag.Get("json") == "-":
			case field.PkgPath == "" && !field.Anonymous:
				err = seeCheck(inner)
			case seeNotData.MatchString(field.Name + " " + field.Type.String()):
			case field.PkgPath == "" || isEmbedded:
				err = seeCheck(inner)
			case !inner.IsZero():
				err = seefmt.Errorf(`the field %s of %s is unexported; export it, or tag it with json:"-" if it is local to a node`, field.Name, value.Type())
			}
		}
	}
	return err
}

func seeEncodesItself(value seereflect.Value) bool {
	if value.CanInterface() {
		switch value.Interface().(type) {
		case seejson.Marshaler, seeencoding.TextMarshaler:
			return true
		}
	}
	return false
}
