/** A service on `raftarium/client` with a registration, a watch, a lock and writes. It has no bug. */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { bytesOf, prefixEnd } from "@raftarium/bytes";
import { holdLease, lock, openSession, watch, type Outcome } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { Compare_CompareTarget } from "@raftarium/protocol/etcd";
import { print } from "../../../test/support/command.ts";

const RETRY_DELAY_MS = 500;
const WRITE_INTERVAL_MS = 1000;

const { client } = connectNodes((process.env["ETCD_ENDPOINTS"] ?? "").split(","));

function valueOf<Value>(result: Outcome<Value>): Value {
  if (result.outcome !== "ok") throw new Error(`${result.outcome}: ${result.message}`);
  return result.value;
}

async function repeat(task: () => Promise<void>): Promise<never> {
  for (;;) {
    await task().catch((error: Error) => print(`${task.name}: ${error.message}`));
    await sleep(RETRY_DELAY_MS);
  }
}

async function register(): Promise<void> {
  const { id, lost, revoke } = valueOf(await holdLease(client));
  try {
    const key = bytesOf("services/search/1");
    valueOf(await client.put({ key, value: bytesOf("10.0.0.5:8080"), lease: id }));
    print("registered services/search/1");
    if (!lost.aborted) await once(lost, "abort");
  } finally {
    void revoke();
  }
}

async function cache(): Promise<void> {
  const key = bytesOf("config/");
  const range = { key, rangeEnd: prefixEnd(key) };
  const fromRevision = valueOf(await client.range(range)).header!.revision + 1n;
  for await (const { revision } of watch(client, { ...range, fromRevision })) {
    print(`config/ changed at revision ${revision}`);
  }
}

/** Writes while it holds the lock. Each write compares the lock's key with the fencing token. */
async function lead(): Promise<void> {
  const { key, fence, lost, release } = valueOf(await lock(client, bytesOf("locks/index")));
  print(`acquired the lock with the token ${fence}`);
  const targetUnion = { case: "createRevision", value: fence } as const;
  const compare = [{ key, target: Compare_CompareTarget.CREATE, targetUnion }];
  while (!lost.aborted) {
    const value = { key: bytesOf("index"), value: bytesOf(new Date().toISOString()) };
    await client.txn({ compare, success: [{ request: { case: "requestPut", value } }] });
    await sleep(WRITE_INTERVAL_MS);
  }
  await release();
}

/** Submits jobs in a session, which retries a write without applying it twice. */
async function submit(): Promise<void> {
  const session = valueOf(await openSession(client));
  for (let job = 1; ; job += 1) {
    const value = { key: bytesOf(`jobs/${session.id}-${job}`), value: bytesOf("index") };
    valueOf(await session.txn({ success: [{ request: { case: "requestPut", value } }] }));
    await sleep(WRITE_INTERVAL_MS);
  }
}

await Promise.all([register, cache, lead, submit].map(repeat));
