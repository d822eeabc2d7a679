/**
 * A queue worker on `raftarium/client`, for which each of the drill's probes is a task. Its lease has
 * a registration, and a claim and a busy marker during each task. The argument `registration-lost`
 * enables a bug.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { holdLease, prefixEnd, watch, type HeldLease, type Outcome } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { Compare_CompareTarget } from "@raftarium/protocol/etcd";
import { print } from "../../../test/support/command.ts";

const RETRY_DELAY_MS = 500;
const TASK_MS = 1000;
const TASKS = { key: "tasks/", rangeEnd: prefixEnd("tasks/") };
const [REGISTRATION, BUSY_MARKER] = [`workers/${process.pid}`, `busy/${process.pid}`];

const bug = process.argv[2];
const { client } = connectNodes((process.env["ETCD_ENDPOINTS"] ?? "").split(","));

function valueOf<Value>(result: Outcome<Value>): Value {
  if (result.outcome !== "ok") throw new Error(`${result.outcome}: ${result.message}`);
  return result.value;
}

const deletion = (key: string) =>
  ({ request: { case: "requestDeleteRange", value: { key } } }) as const;

async function handle(key: Uint8Array, lease: bigint): Promise<void> {
  const task = new TextDecoder().decode(key);
  const claim = `claims/${task.slice(TASKS.key.length)}`;
  const isLeasedTo = (value: bigint) =>
    ({
      key: claim,
      target: Compare_CompareTarget.LEASE,
      targetUnion: { case: "lease", value },
    }) as const;
  const put = { request: { case: "requestPut", value: { key: claim, lease } } } as const;
  if (!valueOf(await client.txn({ compare: [isLeasedTo(0n)], success: [put] })).succeeded)
    throw new Error(`${task} is already claimed`);
  valueOf(await client.put({ key: BUSY_MARKER, value: task, lease }));
  await sleep(TASK_MS);
  const success = [deletion(task), deletion(claim)];
  const { succeeded } = valueOf(await client.txn({ compare: [isLeasedTo(lease)], success }));
  valueOf(await client.txn({ success: [deletion(BUSY_MARKER)] }));
  print(succeeded ? `finished ${task}` : `lost the claim on ${task}`);
}

let isRegistered = false;

async function work({ id, lost }: HeldLease): Promise<void> {
  if (!isRegistered || bug !== "registration-lost")
    valueOf(await client.put({ key: REGISTRATION, value: "10.0.0.6:8080", lease: id }));
  isRegistered = true;
  const { kvs, header } = valueOf(await client.range(TASKS));
  for (const { key } of kvs) await handle(key, id);
  const fromRevision = header!.revision + 1n;
  for await (const { key, kv } of watch(client, { ...TASKS, fromRevision, signal: lost })) {
    if (kv !== null) await handle(key, id);
  }
}

for (; ; await sleep(RETRY_DELAY_MS)) {
  const lease = await holdLease(client);
  if (lease.outcome !== "ok") continue;
  await work(lease.value).catch((error: Error) => print(error.message));
  // Revoking the lease releases a claim whose outcome is unknown.
  await lease.value.revoke();
}
