"""Logs the events of one Raft node. Usage: python my_test.py | npx raftarium see"""
import json
import sys
import time


class See:
    """Create one at each start of a node. peers is the node names, or their count if they are 0, 1, 2..."""

    def __init__(self, node, peers):
        self.node, self.life = node, time.time_ns() // 1000
        self.last, self.log = None, []
        self._print("start", peers=peers)

    def state(self, role, term, vote, commit, log, first=1):
        """Call before each lock.release(), or without a lock, at the end of each handler, timer and reply.
        vote is None if there is none, commit counts the committed entries, and first is the 1-based index of log[0]."""
        last, now, same = (str(role), term, vote, commit, first), [None] * first + list(log), first
        while same < min(len(now), len(self.log)) and now[same] == self.log[same]:
            same += 1
        changed = {}
        if same < max(len(now), len(self.log)):  # print only the log suffix that changed
            changed = {"from": same, "log": now[same:]}
        if changed or last != self.last:
            self.last, self.log = last, now
            self._print("state", role=str(role), term=term, vote=vote, commit=commit, first=first, **changed)

    def sent(self, to, message):
        self._print("send", to=to, message=message)

    def got(self, source, message):
        self._print("got", **{"from": source, "message": message})

    def _print(self, kind, **event):
        event = {"raft": kind, "node": self.node, "life": self.life, "us": time.time_ns() // 1000, **event}
        # A message or an entry may be a dictionary, or an object with fields.
        sys.stdout.write(json.dumps(event, default=lambda other: getattr(other, "__dict__", str(other))) + "\n")
        sys.stdout.flush()
