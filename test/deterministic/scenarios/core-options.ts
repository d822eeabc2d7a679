/** The options of the cores in a scenario. */
import type { RaftOptions } from "@raftarium/raft";

export interface ClusterOptions {
  readonly nodeCount: number;
  readonly preVote: boolean;
  readonly entriesPerAppendMax: number;
  readonly trailingEntries: number;
  /** The id of the one node with a higher priority, or 0 if there is none. */
  readonly preferred: number;
  readonly leaseReads: boolean;
  readonly inflightAppendsMax: number;
  readonly uncommittedBytesMax: number;
}

const ELECTION_TICKS = 10;
const CHUNK_BYTES = 16;

export function coreOptions(
  nodeId: number,
  options: ClusterOptions,
): Omit<RaftOptions, "incarnation" | "recovered"> {
  const { preVote, entriesPerAppendMax, trailingEntries, preferred } = options;
  const { leaseReads, inflightAppendsMax, uncommittedBytesMax, nodeCount } = options;
  const founders = Array.from({ length: nodeCount }, (_, at) => at + 1);
  return {
    id: nodeId,
    initialConfiguration: {
      voters: nodeId <= nodeCount ? founders : [],
      votersOutgoing: [],
      learners: [],
      addresses: {},
    },
    // Election timeouts are deterministic: nodes with lower ids time out first.
    random: { integer: (min, max) => Math.min(min + nodeId - 1, max) },
    electionTicksMin: ELECTION_TICKS,
    electionTicksMax: ELECTION_TICKS * 2,
    heartbeatTicks: 3,
    preVote,
    checkQuorum: preVote,
    leaseReads,
    priority: nodeId === preferred ? 1 : 0,
    entriesPerAppendMax,
    bytesPerAppendMax: 1 << 20,
    inflightAppendsMax,
    inflightBytesMax: 1 << 20,
    uncommittedBytesMax,
    snapshotChunkBytes: CHUNK_BYTES,
    trailingEntries,
    observing: true,
  };
}
