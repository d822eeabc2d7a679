"""Watches all keys, and resumes at another node after a failure. Requires `pip install aetcd`."""

import asyncio
import itertools

import aetcd

ENDPOINTS = ["127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"]


async def main():
    revision = 1  # The next revision to receive. 1 replays all retained history.
    for endpoint in itertools.cycle(ENDPOINTS):
        host, port = endpoint.split(":")
        print(f"watching {endpoint} from revision {revision}")
        try:
            async with aetcd.Client(host, int(port)) as client:
                async for event in await client.watch(b"\0", b"\0", start_revision=revision):
                    print(event.kv.mod_revision, event.kind, event.kv.key.decode(), event.kv.value.decode())
                    revision = event.kv.mod_revision + 1
        except aetcd.RevisionCompactedError as error:
            revision = error.compacted_revision
        except aetcd.ClientError:
            await asyncio.sleep(0.2)


asyncio.run(main())
