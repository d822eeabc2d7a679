"""Prints what one node of your Raft does: python my_test.py | npx raftarium see"""
import json
import sys
import time


class See:
    """Make one whenever a node starts. peers: how many nodes there are if they are called 0, 1, 2...; else their names."""

    def __init__(self, node, peers):
        self.node, self.life = node, time.time_ns() // 1000
        self.last, self.log = None, []
        self._print("start", peers=peers)

    def state(self, role, term, vote, commit, log, first=1):
        """Before each lock.release(); without a lock, at the end of each handler, timer and reply.
        vote: None for nobody; commit: how many entries are committed; first: the index of log[0], from 1."""
        last, now, same = (str(role), term, vote, commit, first), [None] * first + list(log), first
        while same < min(len(now), len(self.log)) and now[same] == self.log[same]:
            same += 1
        changed = {}
        if same < max(len(now), len(self.log)):  # from here on, the log is another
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
