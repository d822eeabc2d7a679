"""Logs the events of one Raft node. Usage: pytest -v -s | raftarium see"""
import enum
import json
import os
import sys
import threading
import time
import uuid

_output_lock = threading.Lock()


def _plain(value):
    """Converts a message or an entry to JSON: a protobuf message, a named tuple, or any object with fields."""
    if isinstance(value, enum.Enum):
        return value.name
    if value is None or isinstance(value, (bool, int, str)):
        return value
    if hasattr(value, "DESCRIPTOR") and hasattr(value, "ListFields"):
        # ListFields omits the fields that have their default value, but a term of 0 or a false reply matters.
        present = {field.name for field, _ in value.ListFields()}
        fields = [field for field in value.DESCRIPTOR.fields if field.name in present or not field.containing_oneof]
        values = {field.name: getattr(value, field.name) for field in fields}
        return {name: _plain(each) for name, each in values.items() if name in present or not hasattr(each, "ListFields")}
    if hasattr(value, "_asdict"):
        value = value._asdict()
    if hasattr(value, "items"):
        return {str(name): _plain(each) for name, each in value.items()}
    if isinstance(value, (set, frozenset)):
        return sorted(map(repr, value))
    if hasattr(value, "__len__") and hasattr(value, "__getitem__") and not isinstance(value, (bytes, bytearray)):
        return [_plain(each) for each in value]
    names = getattr(value, "__dict__", None) or getattr(value, "__slots__", None)
    if not names or callable(value):
        return str(value)
    return {name: _plain(getattr(value, name, None)) for name in names if not name.startswith("_")} or str(value)


class See:
    """Create one at each start of a node. peers is the node names, or their count if they are 0, 1, 2...
    If peers and messages name nodes by their addresses, pass this node's own address."""

    def __init__(self, node, peers, address=None):
        self.node, self.life = node, uuid.uuid4().hex[:12]
        self.last, self.first, self.log = None, 1, []
        test = os.environ.get("PYTEST_CURRENT_TEST", "").rpartition(" ")[0]
        known = {name: value for name, value in [("address", address), ("run", test)] if value}
        self._print("start", peers=peers if isinstance(peers, int) else list(peers), **known)

    def state(self, role, term, vote, commit, log, first=1):
        """Call before each lock.release(), or without a lock, at the end of each handler, timer and reply.
        vote is None if there is none, commit counts the committed entries, and first is the 1-based index of log[0]."""
        state = dict(role=role, term=term, vote=vote, commit=commit, first=first)
        with _output_lock:
            now = [_plain(entry) for entry in list(log)]
            before = self.log[first - self.first :] if first >= self.first else []
            same = 0
            while same < min(len(now), len(before)) and now[same] == before[same]:
                same += 1
            changed = {}
            if self.last is None or same < max(len(now), len(before)):  # print only the log suffix that changed
                changed = {"from": first + same, "log": now[same:]}
            if changed or state != self.last:
                self.last, self.first, self.log = state, first, now
                self._write("state", {**state, **changed})

    def sent(self, to, message):
        self._print("send", to=to, message=message)

    def got(self, source, message):
        self._print("got", **{"from": source, "message": message})

    def applied(self, index, command):
        """Call for each entry that the state machine applies, in that order. index counts from 1."""
        self._print("applied", index=index, command=command)

    def restored(self, index):
        """Call when the state machine loads a snapshot that ends at index."""
        self._print("applied", index=index, snapshot=True)

    def stop(self):
        """Marks the node as stopped. Whatever it prints afterward is not held against it."""
        self._print("stop")

    def _print(self, kind, **fields):
        with _output_lock:
            self._write(kind, fields)

    def _write(self, kind, fields):
        event = {"raft": kind, "node": self.node, "life": self.life, "us": time.time_ns() // 1000, **fields}
        sys.stdout.write(json.dumps(_plain(event)) + "\n")
        sys.stdout.flush()
