// This file prints commands, and the entries that the tester receives from applyCh.

package tracer

import (
	"fmt"
	"hash/crc32"
	"reflect"
	"sort"
	"strings"
	"sync/atomic"
)

// raftariumDescribe returns a short text for a command that is equal on all nodes.
func raftariumDescribe(command interface{}) string {
	text := raftariumFormat(reflect.ValueOf(command), 0)
	if len(text) > 60 {
		return fmt.Sprintf("%.40s… %08x", text, crc32.ChecksumIEEE([]byte(text)))
	}
	return text
}

// raftariumFormat leaves out what an RPC does not preserve: addresses and unexported fields.
func raftariumFormat(value reflect.Value, depth int) string {
	var parts []string
	switch kind := value.Kind(); {
	case kind == reflect.Invalid || kind == reflect.Chan || kind == reflect.Func || depth > 8:
		return ""
	case kind == reflect.Ptr || kind == reflect.Interface:
		return raftariumFormat(value.Elem(), depth)
	case kind == reflect.Struct:
		for at := 0; at < value.NumField(); at++ {
			if value.Type().Field(at).PkgPath == "" {
				parts = append(parts, raftariumFormat(value.Field(at), depth+1))
			}
		}
	case kind == reflect.Slice || kind == reflect.Array:
		for at := 0; at < value.Len(); at++ {
			parts = append(parts, raftariumFormat(value.Index(at), depth+1))
		}
	case kind == reflect.Map:
		for _, key := range value.MapKeys() {
			parts = append(parts, raftariumFormat(key, depth+1)+":"+raftariumFormat(value.MapIndex(key), depth+1))
		}
		sort.Strings(parts)
	default:
		return fmt.Sprint(value)
	}
	return "{" + strings.Join(parts, " ") + "}"
}

func raftariumReads() { atomic.StoreInt32(&raftariumHasReader, 1) }

func raftariumApplied(channel, message interface{}) {
	if site := raftariumSiteOf(channel); site != nil && !site.node.hasService {
		site.node.locally(func() {
			if event := raftariumAppliedEvent(message, site.callers...); event != nil {
				site.node.print("applied", event)
			}
		})
	}
}

// raftariumAppliedEvent returns nil for a message that is neither a command nor a snapshot.
func raftariumAppliedEvent(message interface{}, callers ...[2]uintptr) raftariumFields {
	field := reflect.Indirect(reflect.ValueOf(message)).FieldByName
	event := raftariumFields{"at": raftariumLines(callers...)}
	if valid := field("SnapshotValid"); valid.IsValid() && valid.Bool() && field("SnapshotIndex").IsValid() {
		event["index"], event["snapshot"] = field("SnapshotIndex").Interface(), true
	} else if valid := field("CommandValid"); valid.IsValid() && valid.Bool() {
		event["index"], event["command"] = field("CommandIndex").Interface(), raftariumDescribe(field("Command").Interface())
	} else {
		return nil
	}
	return event
}
