/**
 * A host program with one embedded node: `worker.mjs LIBRARY KIND ID ADDRESSES DIRECTORY`. For
 * each `Load` on standard input, it proposes commands and then prints a `Report`, both as JSON lines
 * (see measure.ts). KIND is `defined`, `bytes`, `records[:COUNT]`, `jobs`, or `defined` with `signal`,
 * with a consumer of the `feed` or over `connect`.
 */
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { GCProfiler } from "node:v8";

const [library, kind, id, addresses, dataDir] = process.argv.slice(2);
const baselineBytes = process.memoryUsage.rss();
const { defineStateMachine, startNode } = await import(library);

/** Both state machines count the bytes of their commands. */
const defined = defineStateMachine({
  name: "bench",
  initial: () => ({ total: 0 }),
  apply: (state, command) => (state.total += command.data.length),
});

const RECORD_COUNT = Number(kind.split(":")[1] ?? 100_000);
const createRecord = (id) => [id, { id, name: `Customer ${id}`, total: 0, changedAtMs: 0 }];
const records = defineStateMachine({
  name: "bench",
  initial: () => new Map(Array.from({ length: RECORD_COUNT }, (_, id) => createRecord(id))),
  apply(state, { data }, { random, timeMs }) {
    const record = state.get(random.integer(0, RECORD_COUNT - 1));
    record.changedAtMs = timeMs;
    return (record.total += data.length);
  },
});

/** Each proposal enqueues a job with its data, whose command is then counted. */
const jobs = defineStateMachine({
  name: "bench",
  initial: () => ({ total: 0 }),
  apply(state, { type, data, slot }, context) {
    if (type === "job") state.total += data.length;
    else context.enqueue(`job-${context.index}`, { type: "job", data, slot });
  },
});

function createByteCounter() {
  let total = 0;
  const encodeTotal = () => Buffer.from(String(total));
  return {
    apply(command) {
      total += command.length;
      return { result: encodeTotal(), changes: [] };
    },
    query: encodeTotal,
    snapshot: () => [encodeTotal()].values(),
    restore() {
      const chunks = [];
      const end = () => (total = Number(Buffer.concat(chunks).toString()));
      return { write: (chunk) => chunks.push(chunk), end };
    },
    stateHash: () => total,
    describe: (command) => `${command.length} bytes`,
    rows: () => [],
  };
}

const stateMachine =
  { bytes: { name: "bench", create: createByteCounter }, records, jobs }[kind.split(":")[0]] ??
  defined;
const peers = addresses.split(",").map((address, at) => ({ id: at + 1, address }));
const listen = peers[Number(id) - 1].address;
const peerTransport = kind === "connect" ? "connect" : "direct";
const node = await startNode({
  id: Number(id),
  listen,
  peers,
  bootstrap: true,
  dataDir,
  stateMachine,
  peerTransport,
});

/** The time from this node's last election to its first commit, if the leader proposes at once. */
let firstCommitMs = 0;
/** A new leader first copies a large state, which on a slow host outlasts a proposal's timeout. */
let firstCommit;
if (kind.startsWith("records")) {
  node.on("leadership", async ({ isLeader }) => {
    const electedMs = performance.now();
    if (!isLeader) return;
    firstCommit = node.propose({ data: "" }, { timeoutMs: Infinity }).catch(() => {});
    await firstCommit;
    firstCommitMs = performance.now() - electedMs;
  });
}

/** Each proposer waits for its job's handler, so that no backlog grows. */
const onHandled = [];
let isLeader = node.status().isLeader;
if (kind === "jobs") {
  node.work("job", ({ slot }) => onHandled[slot]?.(), { concurrency: 1000 });
  // The next leader would run the handlers, so the load must fail instead of waiting for them.
  node.on("leadership", (leadership) => {
    isLeader = leadership.isLeader;
    for (const resolve of onHandled) resolve();
  });
}
function runJob(data, slot) {
  if (!isLeader) throw new Error("expected this node to lead, found that it follows");
  const handled = new Promise((resolve) => (onHandled[slot] = resolve));
  return Promise.all([node.propose({ data, slot }), handled]);
}

/** The bytes of the commands that this node has proposed, and of those that its feed has yielded. */
let [proposedBytes, followedBytes] = [0, 0];
if (kind === "feed") {
  const follow = async () => {
    for await (const { command } of node.commands()) followedBytes += command.data.length;
  };
  follow().catch((error) => {
    if (error.code !== "stopped") throw error;
  });
}

const oldBytes = ({ heapSpaceStatistics }) =>
  heapSpaceStatistics.find(({ spaceName }) => spaceName === "old_space").spaceUsedSize;

/** Returns the bytes that minor collections have moved to the old generation. */
function sumPromotedBytes({ statistics }) {
  return statistics
    .filter(({ gcType }) => gcType === "Scavenge" || gcType === "MinorMarkSweep")
    .reduce((sum, gc) => sum + Math.max(0, oldBytes(gc.afterGC) - oldBytes(gc.beforeGC)), 0);
}

function readWaitedMs() {
  const { user, system } = process.threadCpuUsage();
  return performance.now() - (user + system) / 1000;
}

/** Records the longest time between two ticks in which the event loop's thread did not run. */
let [stallMs, stallTimer] = [0, undefined];
function measureStalls() {
  let waitedMs = readWaitedMs();
  stallMs = 0;
  clearInterval(stallTimer);
  const tick = () => {
    const beforeMs = waitedMs;
    waitedMs = readWaitedMs();
    stallMs = Math.max(stallMs, waitedMs - beforeMs);
  };
  stallTimer = setInterval(tick, 20).unref();
}

async function run({
  inFlight,
  seconds,
  commandBytes,
  countMax = Infinity,
  isProfiled,
  measuresStalls,
}) {
  if (measuresStalls) measureStalls();
  if (inFlight > 0) await firstCommit;
  const profiler = isProfiled ? new GCProfiler() : null;
  profiler?.start();
  const data = "x".repeat(commandBytes - JSON.stringify({ data: "" }).length);
  const bytes = new Uint8Array(commandBytes).fill(1);
  const latencies = [];
  const beginMs = performance.now();
  const propose = async (_, slot) => {
    const options = kind === "signal" ? { signal: new AbortController().signal } : undefined;
    for (let sentMs = performance.now(); sentMs < beginMs + seconds * 1000;) {
      if (kind === "jobs") await runJob(data, slot);
      else await node.propose(kind !== "bytes" ? { data } : bytes, options);
      const nowMs = performance.now();
      if (latencies.push(nowMs - sentMs) >= countMax) return;
      sentMs = nowMs;
    }
  };
  const ends = await Promise.allSettled(Array.from({ length: inFlight }, propose));
  proposedBytes += latencies.length * data.length;
  // oxlint-disable-next-line no-unmodified-loop-condition -- The feed's consumer advances the count.
  while (kind === "feed" && followedBytes < proposedBytes) await sleep(1);
  const elapsedMs = performance.now() - beginMs;
  const promotedBytes = profiler === null ? undefined : sumPromotedBytes(profiler.stop());
  const sorted = Float64Array.from(latencies).toSorted();
  globalThis.gc?.();
  return {
    firstCommitMs,
    promotedBytes,
    heapMb: process.memoryUsage().heapUsed / 2 ** 20,
    peakMb: process.resourceUsage().maxRSS / 1024,
    isLeader: node.status().isLeader,
    count: sorted.length,
    errors: ends.flatMap(({ status, reason }) => (status === "rejected" ? String(reason) : [])),
    stallMs,
    seconds: elapsedMs / 1000,
    p50Ms: sorted[Math.floor(sorted.length / 2)],
    p99Ms: sorted[Math.floor(sorted.length * 0.99)],
    addedMb: (process.memoryUsage.rss() - baselineBytes) / 2 ** 20,
  };
}

for await (const line of createInterface({ input: process.stdin })) {
  process.stdout.write(`${JSON.stringify(await run(JSON.parse(line)))}\n`);
}
await node.stop();
