/** The state of one node, reconstructed from the events that it has printed so far. */
import type { MessageSummary } from "@raftarium/observer";
import type { NodeId, Role, Term } from "@raftarium/raft";
import { PrintedLog } from "./printed-log.ts";

export interface NodeState {
  readonly nodeId: NodeId;
  incarnation: number;
  /** The program's own id for this incarnation (the `life` field), or null if it prints none. */
  incarnationId: string | null;
  readonly endedIncarnations: Set<string>;
  sequence: number;
  /** False until the node has printed a `state` event in this incarnation. */
  isKnown: boolean;
  isStopped: boolean;
  role: Role;
  term: Term;
  votedFor: NodeId | null;
  leaderId: NodeId | null;
  commitIndex: number;
  voters: readonly NodeId[];
  log: PrintedLog;
  /** The leader that the node was last seen to follow, and that leader's term. */
  lastLeader: { readonly leaderId: NodeId; readonly term: Term } | null;
  granted: NodeId[];
  rejected: NodeId[];
  /** The last request received from each peer. See `completeResponse`. */
  readonly requests: Map<NodeId, MessageSummary>;
}

export function newNodeState(nodeId: NodeId): NodeState {
  return {
    nodeId,
    incarnation: 0,
    incarnationId: null,
    endedIncarnations: new Set(),
    sequence: 0,
    isKnown: false,
    isStopped: false,
    role: "follower",
    term: 0,
    votedFor: null,
    leaderId: null,
    commitIndex: 0,
    voters: [],
    log: new PrintedLog(),
    lastLeader: null,
    granted: [],
    rejected: [],
    requests: new Map(),
  };
}

const ROLES: Readonly<Record<string, Role | "stopped">> = {
  follower: "follower",
  precandidate: "pre-candidate",
  candidate: "candidate",
  leader: "leader",
  learner: "learner",
  dead: "stopped",
  killed: "stopped",
  shutdown: "stopped",
  stopped: "stopped",
};

/** Parses a role name, or returns null if it is not recognized. */
export function parseRole(value: unknown): Role | "stopped" | null {
  if (typeof value !== "string") return null;
  const normalized = value.toLowerCase().replaceAll(/[^a-z]/g, "");
  return ROLES[normalized] ?? ROLES[normalized.replace(/^(state|role)/, "")] ?? null;
}
