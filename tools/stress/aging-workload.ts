/**
 * Applies N and then 10 N small writes to a store, and prints the costs of both runs as JSON. With
 * `--auth`, each write first passes a follower's and a leader's authenticator. There is no network
 * and the clock is virtual, so half an hour at 1,000 writes a second takes about a minute.
 */
import { bytesOf, createKv, encodeCommand, type Command } from "@raftarium/kv";
import { RpcError, type Caller } from "@raftarium/protocol/rpc";
import { createCryptography } from "../../packages/server/src/auth/cryptography.ts";
import { Authenticator } from "../../packages/services/src/access-control/principals.ts";
import type { EventLoop } from "../../packages/services/src/base/event-loop.ts";
import type { NodeCost } from "./capped-cluster.ts";

/** The stall is the time that the other commands took after the writes. */
export interface AgingCosts extends Omit<NodeCost, "term"> {
  readonly writeCount: number;
  readonly writeCpuNs: number;
  /** The heap and its array buffers after a garbage collection. */
  readonly retainedKb: number;
  /** The most memory in use after any of the other commands, including their garbage. */
  readonly transientKb: number;
}

const WRITE_COUNT = 200_000;
const WRITES_PER_COMPACTION = 5000;
const ALL_KEYS = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
const VALUE = bytesOf("x");

const kv = createKv();
const startMs = Date.now();
let index = 0;
const loop = { wallMs: () => startMs + index } as EventLoop;
const follower = new Authenticator(kv, { crypto: createCryptography(), loop });
const leader = new Authenticator(kv, { crypto: createCryptography(), loop });
let login: string | undefined;

function createCall(token: string | undefined): { caller: Caller } {
  return { caller: { header: (_name: string) => token } as Caller };
}

function apply(command: Command): void {
  index += 1;
  const principal = leader.authenticate(createCall(follower.forwardingToken(createCall(login))));
  if (principal instanceof RpcError) throw principal;
  const { result } = kv.apply(leader.attachPrincipal(principal, encodeCommand(command)), index);
  if (!result.ok) throw new Error(`expected ${command.kind} to succeed, got: ${result.message}`);
}

/** Puts new keys, and leaves neither them nor their history behind. */
function applyWrites(count: number): void {
  for (let written = 1; written <= count; written += 1) {
    apply({ kind: "put", key: bytesOf(`job/${startMs + index}`), value: VALUE });
    if (written % WRITES_PER_COMPACTION > 0) continue;
    apply({ kind: "delete-range", ...ALL_KEYS });
    apply({ kind: "compact", revision: kv.stats().revision });
    while (!kv.store().reclaim());
  }
}

/**
 * Uses the store in each other way, because the first such use may pay for all earlier writes.
 * Returns the peak memory in kB.
 */
function applyOtherCommands(): number {
  const put = { kind: "put", key: bytesOf("hot"), value: VALUE } as const;
  const commands: Command[] = [
    { kind: "lease-grant", id: 1n, ttl: 60 },
    { kind: "put", key: bytesOf("lock"), value: VALUE, lease: 1n },
    { kind: "lease-revoke", id: 1n },
    { kind: "put", key: bytesOf("large"), value: new Uint8Array(100_000) },
    ...Array.from({ length: 20 }, () => put),
    { kind: "txn", compare: [], success: [put, { kind: "range", ...ALL_KEYS }], failure: [] },
  ];
  let peakKb = 0;
  for (const command of commands) {
    apply(command);
    peakKb = Math.max(peakKb, readMemoryKb());
  }
  Array.from(kv.hashInSteps(0));
  Array.from(kv.snapshot());
  return Math.max(peakKb, readMemoryKb());
}

function readMemoryKb(): number {
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return Math.round((heapUsed + arrayBuffers) / 1024);
}

function collectGarbage(): void {
  // The second collection waits until the first one has freed its array buffers.
  globalThis.gc!();
  globalThis.gc!();
}

function measureCpuUs(run: () => void): number {
  const before = process.threadCpuUsage();
  run();
  const { user, system } = process.threadCpuUsage(before);
  return user + system;
}

function measure(writeCount: number): AgingCosts {
  const writesUs = measureCpuUs(() => applyWrites(writeCount));
  collectGarbage();
  const writtenMs = performance.now();
  let transientKb = 0;
  const othersUs = measureCpuUs(() => (transientKb = applyOtherCommands()));
  const stallMs = Math.round(performance.now() - writtenMs);
  collectGarbage();
  return {
    writeCount,
    writeCpuNs: Math.round((1000 * (writesUs + othersUs)) / writeCount),
    retainedKb: readMemoryKb(),
    transientKb,
    stallMs,
    stallCpuMs: Math.round(othersUs / 1000),
    peakMb: Math.round(process.resourceUsage().maxRSS / 1024),
  };
}

if (process.argv.includes("--auth")) {
  apply({ kind: "users", action: "add-user", user: "root", secret: "hash" });
  apply({ kind: "users", action: "grant-role", user: "root", role: "root" });
  apply({ kind: "users", action: "enable", secret: "secret" });
  login = follower.issueToken(kv.users().get("root")!);
}
// A warm-up keeps compilation out of the first run, where it would hide growth.
for (let round = 0; round < 2; round += 1) measure(4 * WRITES_PER_COMPACTION);
process.stdout.write(JSON.stringify([measure(WRITE_COUNT), measure(10 * WRITE_COUNT)]));
