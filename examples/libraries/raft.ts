/**
 * Runs three Raft cores in one process. They elect a leader and commit a command. The core does no
 * I/O, so this program supplies the disk, network and clock with a queue and a loop.
 */
import { createRaft, type Input, type Raft, type RaftOptions } from "raftarium/raft";

const voters = [1, 2, 3];
const optionsOf = (id: number): RaftOptions => ({
  id,
  incarnation: 1,
  initialConfiguration: { voters, votersOutgoing: [], learners: [], addresses: {} },
  recovered: {
    hardState: { term: 0, votedFor: null, commitIndex: 0 },
    snapshot: null,
    entries: [],
  },
  // Node 1 has the shortest election timeout.
  random: { integer: (min, max) => Math.min(min + id - 1, max) },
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
  observing: false,
});

const cores = new Map<number, Raft>(voters.map((id) => [id, createRaft(optionsOf(id))]));
const inputs: { id: number; input: Input }[] = [];

/** Passes an input to a core and performs its effects. Their results are queued as new inputs. */
function step(id: number, input: Input): void {
  for (const effect of cores.get(id)?.step(input) ?? []) {
    if (effect.kind === "persist") {
      // A real host would fsync here. This example acknowledges the write without storing anything.
      inputs.push({ id, input: { kind: "persisted", ticket: effect.ticket } });
    } else if (effect.kind === "send") {
      const { to, message } = effect;
      inputs.push({ id: to, input: { kind: "message", from: id, message } });
    } else if (effect.kind === "apply") {
      for (const { index, kind, data } of effect.entries) {
        const text = new TextDecoder().decode(data);
        if (kind === "command") console.log(`node ${id} applies entry ${index}: ${text}`);
      }
      const index = effect.entries.at(-1)?.index ?? 0;
      inputs.push({ id, input: { kind: "applied", index } });
    }
  }
}

function settle(): void {
  for (let next = inputs.shift(); next !== undefined; next = inputs.shift()) {
    step(next.id, next.input);
  }
}

const leader = (): Raft | undefined =>
  [...cores.values()].find((core) => core.basicStatus().role === "leader");

while (leader() === undefined) {
  for (const id of voters) step(id, { kind: "tick" });
  settle();
}
const { id, term } = leader()!.basicStatus();
console.log(`node ${id} leads term ${term}`);

const data = new TextEncoder().encode("hello");
step(id, { kind: "propose", proposals: [{ id: 1, data }] });
settle();
// The followers learn the new commit index from the next heartbeat.
for (let tick = 0; tick < 3; tick += 1) step(id, { kind: "tick" });
settle();
