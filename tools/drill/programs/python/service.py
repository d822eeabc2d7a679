# /// script
# requires-python = ">=3.15"
# ///
"""A service on etcd's JSON API that registers itself and caches a prefix.

The optional argument is the kind of finding whose bug is enabled.
"""

import base64
import http.client
import json
import os
import sys
import threading
import time

BUG = sys.argv[1] if len(sys.argv) > 1 else None
ENDPOINTS = os.environ["ETCD_ENDPOINTS"].split(",")
TTL_SECONDS = 10
REQUEST_TIMEOUT_SECONDS = 3
# HTTP/1.1 has no pings, so a watch that is silent for this long is opened again.
WATCH_TIMEOUT_SECONDS = 5
RETRY_DELAY_SECONDS = 0.5


class EtcdError(Exception):
    pass


ERRORS = (EtcdError, OSError, http.client.HTTPException, json.JSONDecodeError)


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


PREFIX = {"key": encode("config/"), "range_end": encode("config0")}


class Client:
    """Uses one endpoint until `fail_over` is called."""

    def __init__(self) -> None:
        self.index = 0

    def fail_over(self, error: Exception) -> None:
        if BUG != "no-failover":
            self.index = (self.index + 1) % len(ENDPOINTS)
        print(f"retrying at {ENDPOINTS[self.index]}: {error!r}", flush=True)
        time.sleep(RETRY_DELAY_SECONDS)

    def stream(self, path: str, request: dict, timeout: float):
        connection = http.client.HTTPConnection(ENDPOINTS[self.index], timeout=timeout)
        try:
            connection.request("POST", f"/v3/{path}", json.dumps(request), {"Grpc-Metadata-Hasleader": "true"})
            response = connection.getresponse()
            for line in response:
                message = json.loads(line)
                if response.status != 200 or "error" in message:
                    raise EtcdError(message)
                yield message.get("result", message)
            raise EtcdError("the stream ended")
        finally:
            connection.close()

    def call(self, path: str, request: dict) -> dict:
        return next(self.stream(path, request, REQUEST_TIMEOUT_SECONDS))


def register() -> None:
    client = Client()
    lease = None
    while True:
        try:
            if lease is None:
                granted = client.call("lease/grant", {"TTL": TTL_SECONDS})["ID"]
                client.call("kv/put", {"key": encode("services/billing/1"), "value": encode("10.0.0.2:8080"), "lease": granted})
                print("registered services/billing/1", flush=True)
                lease = granted
            if "TTL" not in client.call("lease/keepalive", {"ID": lease}):
                lease = None
            time.sleep(TTL_SECONDS / 5)
        except ERRORS as error:
            client.fail_over(error)


def cache() -> None:
    client = Client()
    revision = None  # The last revision that the cache reflects.
    while True:
        try:
            if revision is None:
                revision = int(client.call("kv/range", PREFIX)["header"]["revision"])
                print(f"read config/ at revision {revision}", flush=True)
            start = 0 if BUG == "events-skipped" else revision + 1
            request = {"create_request": {**PREFIX, "start_revision": start}}
            for response in client.stream("watch", request, WATCH_TIMEOUT_SECONDS):
                if "compact_revision" in response:
                    revision = int(response["compact_revision"]) if BUG == "compaction-ignored" else None
                    break
                for event in response.get("events", []):
                    revision = int(event["kv"]["mod_revision"])
                    print(f"config/ changed at revision {revision}", flush=True)
        except ERRORS as error:
            if BUG == "watch-not-resumed" and not isinstance(error, TimeoutError):
                raise
            if BUG == "startup-not-retried" and revision is None:
                raise
            client.fail_over(error)


threading.Thread(target=cache, daemon=True).start()
register()
