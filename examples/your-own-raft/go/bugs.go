// This file lists the bugs that can be injected.

package raft

import "os"

// bug reports whether the environment variable BUG enables the named bug:
//
//	votes-blindly          votes without comparing logs
//	votes-twice            votes for a second candidate in the same term
//	forgets-vote           forgets its vote after a restart
//	commits-earlier-term   commits an entry of an earlier term by counting replicas
//	cuts-log               truncates its log on every append, even if the entries match
//	ignores-previous-term  appends entries without checking PrevLogTerm
//	counts-itself-twice    counts itself twice when it advances the commit index
//	commits-unmatched      commits up to LeaderCommit, beyond the entries that are known to match
func bug(name string) bool { return os.Getenv("BUG") == name }
