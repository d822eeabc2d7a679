/** The state of one node, reconstructed from the events that it has printed so far. */
import type { MessageSummary } from "@raftarium/observer";
import type { NodeId, Role, Term } from "@raftarium/raft";
import { PrintedLog } from "./printed-log.ts";

export interface NodeStory {
  readonly nodeId: NodeId;
  incarnation: number;
  /** The program's own id for this incarnation (the `life` field), or null if it prints none. */
  life: string | null;
  readonly livesOver: Set<string>;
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
  heard: { readonly leaderId: NodeId; readonly term: Term } | null;
  granted: NodeId[];
  rejected: NodeId[];
  /** The last request received from each peer. See `completeResponse`. */
  readonly requests: Map<NodeId, MessageSummary>;
}

export function newStory(nodeId: NodeId): NodeStory {
  return {
    nodeId,
    incarnation: 0,
    life: null,
    livesOver: new Set(),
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
    heard: null,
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
export function roleOf(value: unknown): Role | "stopped" | null {
  if (typeof value !== "string") return null;
  const word = value.toLowerCase().replaceAll(/[^a-z]/g, "");
  return ROLES[word] ?? ROLES[word.replace(/^(state|role)/, "")] ?? null;
}
