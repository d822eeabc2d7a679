/** Defines the short statements that the stage attaches to nodes. */
import { voterSetsOf, type ClusterNode, type ClusterView } from "@raftarium/observer";
import type { NodeId, Term } from "@raftarium/raft";

/** The progress of a request or an election toward a majority of one set of voters. */
export interface Tally {
  readonly has: number;
  readonly of: number;
  readonly needed: number;
  /** Names the set during joint consensus, and is otherwise empty. */
  readonly half: "" | "old" | "new";
}

export interface Mark {
  /** The complete statement, followed by shorter ones for places with little room. */
  readonly wordings: readonly [string, ...string[]];
  /** Replaces `wordings` below the node's value, which they would repeat. */
  readonly belowValue?: readonly string[];
  /** Adds a check mark or a cross. */
  readonly tone?: "yes" | "no";
  readonly tally?: Tally;
  /** The term of the election that the mark reports. Omitted while the node campaigns. */
  readonly electionTerm?: Term;
  /** The time at which the request that the mark reports was decided, or 0 if that is unknown. */
  readonly decidedAtUs?: number;
}

/** Counts the node's voters among `nodeIds`. Of two sets, it picks one that lacks a majority. */
export function tallyOf(view: ClusterView, node: ClusterNode, nodeIds: readonly NodeId[]): Tally {
  const tallies = voterSetsOf(view, node.configuration).map(
    ({ voters, needed }, at, sets): Tally => ({
      has: voters.filter((voter) => nodeIds.includes(voter)).length,
      of: voters.length,
      needed,
      half: sets.length === 1 ? "" : at === 0 ? "new" : "old",
    }),
  );
  return tallies.find(({ has, needed }) => has < needed) ?? tallies[0]!;
}
