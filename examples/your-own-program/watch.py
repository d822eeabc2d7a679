# /// script
# requires-python = ">=3.15"
# dependencies = ["aetcd"]
# ///
"""Watches all keys, and resumes at another node after a failure. Requires `pip install aetcd`."""

import asyncio
import itertools
import os

import aetcd

ENDPOINTS = ["127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"]
if os.environ.get("ETCD_ENDPOINTS"):
    ENDPOINTS = os.environ["ETCD_ENDPOINTS"].split(",")

OPTIONS = {
    # gRPC would otherwise use https_proxy, even for loopback.
    "grpc.enable_http_proxy": 0,
    # Pings detect a node that has stopped responding without closing its connections.
    "grpc.keepalive_time_ms": 10_000,
    "grpc.keepalive_timeout_ms": 5_000,
    "grpc.http2.ping_timeout_ms": 5_000,
    "grpc.http2.max_pings_without_data": 0,
}


async def read_all(client):
    """Prints all keys, and returns the revision of the read. A cache would replace its content."""
    result = await client.get_all()
    print(f"the history was compacted; these are all keys at revision {result.header.revision}")
    for kv in result:
        print(kv.mod_revision, "GET", kv.key.decode(), kv.value.decode())
    return result.header.revision


async def main():
    revision = 1  # The next revision to receive, or None if it was compacted. 1 replays all history.
    for endpoint in itertools.cycle(ENDPOINTS):
        host, port = endpoint.rsplit(":", 1)
        client = aetcd.Client(host, int(port), timeout=10, options=OPTIONS)
        # A node without a leader then ends the watch instead of falling behind silently.
        client.metadata = (("hasleader", "true"),)
        try:
            async with client:
                if revision is None:
                    revision = await read_all(client) + 1
                print(f"watching {endpoint} from revision {revision}")
                async for event in await client.watch(b"\0", b"\0", start_revision=revision):
                    print(event.kv.mod_revision, event.kind, event.kv.key.decode(), event.kv.value.decode())
                    revision = event.kv.mod_revision + 1
        except aetcd.RevisionCompactedError:
            revision = None
        except aetcd.ClientError:
            await asyncio.sleep(0.5)


asyncio.run(main())
