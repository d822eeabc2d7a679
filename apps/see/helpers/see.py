"""Logs the events of one Raft node. Usage: pytest -v -s | raftarium see"""
import enum
import inspect
import json
import math
import os
import re
import sys
import threading
import time
import uuid

# List the fields that are local to a node here, such as the time at which it received a command.
IGNORED_FIELDS = []

_output_lock = threading.Lock()


def _is_synchronization(value):
    """Returns true for a lock, an event, a future or a queue, whose state is local to a node."""
    return type(value).__module__.lstrip("_").split(".")[0] in ("thread", "threading", "asyncio", "concurrent", "queue")


def _fields(value, errors):
    """Returns the fields of an object, including inherited slots. If errors is None, private fields are left out."""
    slots = [name for kind in type(value).__mro__ for name, each in vars(kind).items() if inspect.ismemberdescriptor(each)]
    names = [name for name in [*getattr(value, "__dict__", ()), *slots] if name not in IGNORED_FIELDS and not name.endswith("__")]
    fields = {name: getattr(value, name, None) for name in names if not name.startswith("_")}
    has_public_fields = bool(fields)
    for name in [name for name in names if name.startswith("_") and errors is not None]:
        field, public_name = getattr(value, name, None), re.sub(r"^_(\w+?__)?", "", name)
        if field is None or callable(field) or _is_synchronization(field):
            continue
        if not has_public_fields or isinstance(getattr(type(value), public_name, None), property):
            fields[name if public_name in fields else public_name] = field
        else:  # Printing a field that is not replicated would blame a correct program.
            errors.append(f"the field {name} of {type(value).__name__} is private; make it public, or list it in IGNORED_FIELDS of see.py if it is local to a node")
    return fields


def _key(name):
    """Returns the key of a dictionary as JSON delivers it."""
    is_scalar = name is None or isinstance(name, (int, float, str))
    return next(iter(json.loads(json.dumps({name: None})))) if is_scalar and type(name) is not str else str(name)


def _with_enum_names(value):
    """Replaces the enums in a role or a message with their names, by which roles and message types are recognized."""
    if isinstance(value, dict):
        return {name: _with_enum_names(each) for name, each in value.items()}
    return value.name if isinstance(value, enum.Enum) else value


def _plain(value, errors):
    """Converts a message or an entry to JSON: a protobuf message, a named tuple, or any object with fields."""
    # An enum that is also a number or a string equals its value, which is what JSON prints and delivers.
    if value is None or isinstance(value, (int, str)) or isinstance(value, float) and math.isfinite(value):
        return value
    if isinstance(value, enum.Enum):
        return value.name
    if hasattr(value, "DESCRIPTOR") and hasattr(value, "ListFields"):
        # ListFields omits the fields that have their default value, but a term of 0 or a false reply matters.
        present = {field.name for field, _ in value.ListFields()}
        fields = [field for field in value.DESCRIPTOR.fields if field.name in present or not field.containing_oneof]
        values = {field.name: getattr(value, field.name) for field in fields}
        return {name: _plain(each, errors) for name, each in values.items() if name in present or not hasattr(each, "ListFields")}
    if hasattr(value, "_asdict"):
        value = value._asdict()
    if callable(getattr(value, "items", None)):
        return {_key(name): _plain(each, errors) for name, each in value.items() if name not in IGNORED_FIELDS}
    if isinstance(value, (set, frozenset)):
        return sorted((_plain(each, errors) for each in value), key=json.dumps)
    if isinstance(value, (bytes, bytearray, memoryview)):
        return repr(bytes(value))
    if _is_synchronization(value):
        return None
    if inspect.isroutine(value) or isinstance(value, (type, os.PathLike, BaseException, uuid.UUID)):
        return str(value)
    if hasattr(value, "__len__") and hasattr(value, "__getitem__"):
        return [_plain(each, errors) for each in value]
    return _plain(_fields(value, errors), errors) or str(value)


class See:
    """Create one at each start of a node. peers is the node names, or their count if they are 0, 1, 2...
    If peers and messages name nodes by their addresses, pass this node's own address."""

    def __init__(self, node, peers, address=None):
        self.node, self.life = node, uuid.uuid4().hex[:12]
        self.last, self.first, self.log = None, 1, []
        self.errors = []
        test = os.environ.get("PYTEST_CURRENT_TEST", "").rpartition(" ")[0]
        known = {name: value for name, value in [("address", address), ("run", test)] if value}
        self._print("start", peers=peers if isinstance(peers, int) else list(peers), **known)

    def state(self, role, term, vote, commit, log, first=1):
        """Call before each lock.release(), or without a lock, at the end of each handler, timer and reply.
        vote is None if there is none, commit counts the committed entries, and first is the 1-based index of log[0]."""
        state = dict(role=role, term=term, vote=vote, commit=commit, first=first)
        with _output_lock:
            now = [self._data(entry) for entry in list(log)]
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
        """Call before you send a request or a reply."""
        self._print("send", to=to, message=message)

    def got(self, source, message):
        """Call before you handle a request or a reply."""
        self._print("got", **{"from": source, "message": message})

    def applied(self, index, command):
        """Call for each entry that the state machine applies, in that order. index counts from 1."""
        is_object = hasattr(command, "__dict__") or hasattr(command, "__slots__")
        has_type = is_object and not isinstance(command, (dict, list, str, enum.Enum))
        self._print("applied", index=index, command=command, **({"commandType": type(command).__name__} if has_type else {}))

    def restored(self, index):
        """Call when the state machine loads a snapshot that ends at index."""
        self._print("applied", index=index, snapshot=True)

    def stop(self):
        """Marks the node as stopped. Whatever it prints afterward is not held against it."""
        self._print("stop")

    def _data(self, value):
        try:
            return _plain(value, self.errors)
        except RecursionError:
            self.errors.append(f"a field of {type(value).__name__} is cyclic; list it in IGNORED_FIELDS of see.py")
            return None

    def _print(self, kind, **fields):
        with _output_lock:
            self._write(kind, fields)

    def _write(self, kind, fields):
        event = {"raft": kind, **fields, "node": self.node, "life": self.life, "us": time.time_ns() // 1000}
        # A role or a node's name may be an object that only its text identifies.
        event = {name: self._data(each) if name in ("message", "command") else _plain(each, None) for name, each in event.items()}
        text = json.dumps({name: _with_enum_names(each) if name in ("role", "message") else each for name, each in event.items()})
        if self.errors:
            error, self.errors = self.errors[0], []
            self._write("error", {"error": error})
        sys.stdout.write(text + "\n")
        sys.stdout.flush()
