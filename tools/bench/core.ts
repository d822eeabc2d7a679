/**
 * Benchmarks the Raft core with three nodes in one process, without disk or network. For each batch
 * size it measures how many 256-byte proposals per second are committed and applied on the leader.
 */
import { createRandom } from "@raftarium/node";
import { createRaft } from "@raftarium/raft";
import type { Input, NodeId, Raft } from "@raftarium/raft";

const valueBytes = 256;
const nodeIds = [1, 2, 3];
/** The number of batches that are proposed before the first one commits. */
const batchesInFlight = 4;
const batchSizes = [1, 16, 64, 256];
const snapshotEvery = 50_000;
const warmUpMs = 500;
const measureMs = 1_500;

/** @param log receives one line for each batch size */
export function benchCore(log: (line: string) => void) {
  const batches = batchSizes.map((proposalsPerBatch) => {
    const committedPerSecond = Math.round(measure(proposalsPerBatch));
    const batch = String(proposalsPerBatch).padStart(4);
    const rate = committedPerSecond.toLocaleString("en-US").padStart(12);
    log(`batches of ${batch}: ${rate} proposals of ${valueBytes} bytes per second`);
    return { proposalsPerBatch, committedPerSecond };
  });
  return { valueBytes, batches };
}

/** Returns the number of proposals committed per second. */
function measure(batchSize: number): number {
  const cluster = new MemoryCluster();
  cluster.electLeader();
  const data = new Uint8Array(valueBytes).fill(7);
  const proposals = Array.from({ length: batchSize }, (_, id) => ({ id, data }));
  const runFor = (ms: number) => {
    const start = performance.now();
    const committedBefore = cluster.applied;
    while (performance.now() - start < ms) {
      for (let i = 0; i < batchesInFlight; i++) {
        cluster.enqueue(cluster.leaderId, { kind: "propose", proposals });
      }
      cluster.drain();
    }
    return ((cluster.applied - committedBefore) * 1000) / (performance.now() - start);
  };
  runFor(warmUpMs);
  return runFor(measureMs);
}

class MemoryCluster {
  leaderId: NodeId = 1;
  /** The number of entries applied on the leader. */
  applied = 0;
  private readonly nodes = new Map<NodeId, Raft>();
  /** Pending inputs and their destination nodes, in FIFO order. */
  private queue: { readonly to: NodeId; readonly input: Input }[] = [];

  constructor() {
    for (const id of nodeIds) this.nodes.set(id, createNode(id));
  }

  electLeader(): void {
    this.enqueue(this.leaderId, { kind: "campaign" });
    this.drain();
    const { role } = this.nodes.get(this.leaderId)!.status();
    if (role !== "leader") throw new Error(`cannot measure: expected a leader, got a ${role}`);
  }

  enqueue(to: NodeId, input: Input): void {
    this.queue.push({ to, input });
  }

  drain(): void {
    while (this.queue.length > 0) {
      const { queue } = this;
      this.queue = [];
      for (const { to, input } of queue) this.step(to, input);
    }
  }

  private step(id: NodeId, input: Input): void {
    for (const effect of this.nodes.get(id)!.step(input)) {
      if (effect.kind === "persist") {
        this.enqueue(id, { kind: "persisted", ticket: effect.ticket });
      } else if (effect.kind === "send") {
        this.enqueue(effect.to, { kind: "message", from: id, message: effect.message });
      } else if (effect.kind === "apply") {
        const { index } = effect.entries.at(-1)!;
        if (id === this.leaderId) this.applied += effect.entries.length;
        this.enqueue(id, { kind: "applied", index });
        if (index % snapshotEvery < effect.entries.length) {
          this.enqueue(id, { kind: "snapshot-saved", index });
        }
      } else if (effect.kind === "proposal-refused") {
        throw new Error(`cannot measure: a proposal was rejected: ${effect.reason}`);
      }
    }
  }
}

function createNode(id: NodeId): Raft {
  return createRaft({
    id,
    incarnation: 1,
    initialConfiguration: { voters: nodeIds, votersOutgoing: [], learners: [], addresses: {} },
    recovered: {
      hardState: { term: 0, votedFor: null, commitIndex: 0 },
      snapshot: null,
      entries: [],
    },
    random: createRandom(id),
    electionTicksMin: 10,
    electionTicksMax: 20,
    heartbeatTicks: 1,
    preVote: true,
    checkQuorum: true,
    leaseReads: false,
    priority: 0,
    entriesPerAppendMax: 1024,
    bytesPerAppendMax: 1024 * 1024,
    inflightAppendsMax: 64,
    inflightBytesMax: 16 * 1024 * 1024,
    uncommittedBytesMax: 64 * 1024 * 1024,
    snapshotChunkBytes: 256 * 1024,
    trailingEntries: 10_000,
    observing: false,
  });
}
