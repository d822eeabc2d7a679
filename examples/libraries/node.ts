/**
 * Hosts a cluster of one node, which applies a command to the counter example. The node performs the
 * core's effects through ports, so this program supplies a disk, a transport, a scheduler and ticks.
 */
import { createRandom, MemoryDisk, openStorage, startRaftNode } from "raftarium/node";
import type { Ports, RaftNodeOptions } from "raftarium/node";
import createCounter from "../counter/counter.ts";

const TICK_MS = 10;

const options: RaftNodeOptions = {
  incarnation: 1,
  tickUs: 1000 * TICK_MS,
  snapshotEntries: 10_000,
  snapshotBytes: 1 << 24,
  raft: {
    id: 1,
    initialConfiguration: { voters: [1], votersOutgoing: [], learners: [], addresses: {} },
    random: createRandom(1),
    electionTicksMin: 10,
    electionTicksMax: 20,
    heartbeatTicks: 3,
    preVote: true,
    checkQuorum: true,
    leaseReads: false,
    priority: 0,
    entriesPerAppendMax: 64,
    bytesPerAppendMax: 1 << 20,
    inflightAppendsMax: 16,
    inflightBytesMax: 1 << 20,
    uncommittedBytesMax: 1 << 20,
    snapshotChunkBytes: 1 << 16,
    trailingEntries: 100,
  },
};

const defer = (task: () => void): void => void setTimeout(task, 0);
// A real host would implement `Disk` with files. This one loses its data when the program exits.
const disk = new MemoryDisk({ schedule: (_operation, complete) => defer(complete) });

// A failed write must end the process, because the node cannot know what the disk has stored.
function onFatal(error: unknown): never {
  throw error;
}

openStorage({ disk, cluster: "example", nodeId: 1, onFatal }, (error, storage) => {
  if (storage === null) onFatal(error);
  const ports: Ports<Uint8Array> = {
    storage,
    machine: createCounter(),
    // A sole voter sends nothing. With peers, pass each envelope to the `receive` of its target.
    transport: { send: () => {} },
    scheduler: { nowUs: () => Math.floor(1000 * performance.now()), defer },
  };
  startRaftNode(options, ports, (node) => {
    const ticker = setInterval(() => {
      node.tick();
      if (node.status().role !== "leader") return;
      // A real host would keep ticking, for heartbeats and elections.
      clearInterval(ticker);
      node.propose(new TextEncoder().encode("add apples 3"), (outcome) => {
        if (outcome.kind !== "applied") throw new Error(`the proposal ended as ${outcome.kind}`);
        console.log(`entry ${outcome.index} returned ${new TextDecoder().decode(outcome.result)}`);
      });
    }, TICK_MS);
  });
});
