// This file traces Raft's sends on applyCh if the reader is a service, which is not instrumented.
// The send itself stays in the student's code, so it blocks and panics as it does without the tracer.

package tracer

import "time"

// raftariumRetryWindow is how long Raft counts as waiting after a select has given up on a send.
const raftariumRetryWindow = time.Second

// A raftariumSend is one execution of a send statement, or of a case of a select.
type raftariumSend struct {
	node  *raftariumNode
	event raftariumFields
	// number counts the node's sends from 1. It is 0 if another send was in progress at the start.
	number int
}

// begin returns its message unchanged. It reads the message first, because the service may modify it.
func (s *raftariumSend) begin(channel interface{}, message raftariumApplyMsg) raftariumApplyMsg {
	if site, callers := raftariumSiteOf(channel), raftariumCallers(); raftariumTracesSends && site != nil && site.node.hasService {
		n := site.node
		n.locally(func() {
			s.node, n.sendsBegun, n.senders = n, n.sendsBegun+1, n.senders+1
			if n.senders == 1 {
				s.number = n.sendsBegun
			}
			s.event = raftariumAppliedEvent(message, callers)
		})
	}
	return message
}

// end prints a delivered message. Concurrent sends may be printed in another order than they arrived.
func (s *raftariumSend) end(isDelivered bool) {
	n := s.node
	n.locally(func() {
		n.senders--
		if !isDelivered {
			n.refusedAt = time.Now()
			return
		}
		n.delivered, n.refusedAt = n.delivered+1, time.Time{}
		if s.event != nil {
			s.event["concurrent"] = s.number != n.sendsBegun
			n.print("applied", s.event)
		}
	})
}

// addBacklog adds to a tick how many messages the service has received, and whether more are waiting.
func (n *raftariumNode) addBacklog(tick raftariumFields) {
	n.locally(func() {
		queued := n.applyCh.Len()
		tick["service"], tick["applies"] = true, raftariumTracesSends
		tick["received"], tick["queued"] = n.delivered-queued, queued
		tick["sending"] = n.senders > 0 || time.Since(n.refusedAt) < raftariumRetryWindow
	})
}
