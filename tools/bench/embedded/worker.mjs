/**
 * A host program with one embedded node: `worker.mjs LIBRARY KIND ID ADDRESSES DIRECTORY`. For
 * each `Load` on standard input, it proposes commands and then prints a `Report`, both as JSON lines
 * (see measure.ts). KIND is `defined`, `bytes`, `records[:COUNT]`, or `defined` with `signal` or over `connect`.
 */
import { createInterface } from "node:readline";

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
  { bytes: { name: "bench", create: createByteCounter }, records }[kind.split(":")[0]] ?? defined;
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
if (kind.includes(":")) {
  node.on("leadership", async ({ isLeader }) => {
    const electedMs = performance.now();
    if (!isLeader) return;
    await node.propose({ data: "" }, { timeoutMs: Infinity }).catch(() => {});
    firstCommitMs = performance.now() - electedMs;
  });
}

async function run({ inFlight, seconds, commandBytes }) {
  const data = "x".repeat(commandBytes - JSON.stringify({ data: "" }).length);
  const bytes = new Uint8Array(commandBytes).fill(1);
  const latencies = [];
  const beginMs = performance.now();
  const propose = async () => {
    const options = kind === "signal" ? { signal: new AbortController().signal } : undefined;
    for (let sentMs = performance.now(); sentMs < beginMs + seconds * 1000;) {
      await node.propose(kind !== "bytes" ? { data } : bytes, options);
      const nowMs = performance.now();
      latencies.push(nowMs - sentMs);
      sentMs = nowMs;
    }
  };
  const ends = await Promise.allSettled(Array.from({ length: inFlight }, propose));
  const elapsedMs = performance.now() - beginMs;
  const sorted = Float64Array.from(latencies).toSorted();
  globalThis.gc?.();
  return {
    firstCommitMs,
    heapMb: process.memoryUsage().heapUsed / 2 ** 20,
    isLeader: node.status().isLeader,
    count: sorted.length,
    errors: ends.filter(({ status }) => status === "rejected").length,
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
