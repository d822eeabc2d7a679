/** The state of one incarnation of a node, reconstructed from the events that it has printed. */
import type { LogIndex, NodeId, Role, Term } from "@raftarium/raft";
import { PrintedLog } from "./printed-log.ts";
import { Inbox } from "./rpc/inbox.ts";

export type StatePart = "term" | "vote" | "role" | "commit" | "log";

export interface NodeState {
  readonly nodeId: NodeId;
  readonly incarnation: number;
  /** The program's own id for this incarnation (the `life` field), or null if it prints none. */
  readonly incarnationId: string | null;
  /** The number of observations of this incarnation. */
  sequence: number;
  /** False until the node has printed a `state` event in this incarnation. */
  isKnown: boolean;
  /** False until the term is printed. Until then, `term` is 0. */
  isTermKnown: boolean;
  /** False if the last `state` event did not say whether or how the node has voted. */
  isVoteKnown: boolean;
  isStopped: boolean;
  /** The number of requests that the node has received since it was stopped. */
  requestsSinceStop: number;
  role: Role;
  term: Term;
  votedFor: NodeId | null;
  leaderId: NodeId | null;
  commitIndex: LogIndex;
  voters: readonly NodeId[];
  readonly log: PrintedLog;
  readonly inbox: Inbox;
  /** The leader that the node was last seen to follow, and that leader's term. */
  lastLeader: { readonly leaderId: NodeId; readonly term: Term } | null;
  /** The lines of the program that last changed each part of the state. */
  readonly changedAt: Partial<Record<StatePart, string>>;
  granted: NodeId[];
  rejected: NodeId[];
}

export function newNodeState(
  nodeId: NodeId,
  incarnation: number,
  incarnationId: string | null,
): NodeState {
  return {
    nodeId,
    incarnation,
    incarnationId,
    sequence: 0,
    isKnown: false,
    isTermKnown: false,
    isVoteKnown: false,
    isStopped: false,
    requestsSinceStop: 0,
    role: "follower",
    term: 0,
    votedFor: null,
    leaderId: null,
    commitIndex: 0,
    voters: [],
    log: new PrintedLog(),
    inbox: new Inbox(),
    lastLeader: null,
    changedAt: {},
    granted: [],
    rejected: [],
  };
}
