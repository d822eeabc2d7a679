// Package labrpc stands in for the lab's network. A call runs the handler at once.
package labrpc

import (
	"reflect"
	"strings"
)

type ClientEnd struct {
	// Server returns the receiver, or nil if it cannot be reached.
	Server func() interface{}
}

func (e *ClientEnd) Call(method string, args interface{}, reply interface{}) bool {
	server := e.Server()
	if server == nil {
		return false
	}
	handler := reflect.ValueOf(server).MethodByName(strings.TrimPrefix(method, "Raft."))
	handler.Call([]reflect.Value{reflect.ValueOf(args), reflect.ValueOf(reply)})
	return true
}
