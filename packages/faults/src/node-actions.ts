/**
 * The table of actions whose only parameter is a node id. Action lists, the RPCs of a live cluster
 * and `raftarium client` all take their definitions from this table.
 */

interface NodeAction {
  /** The verb in the action's description, as in "crash node 1". */
  readonly verb: string;
  /** The name of the PlaygroundService RPC. */
  readonly call: string;
  /** The `raftarium client` command, or null if the client defines it itself or has none. */
  readonly command: {
    readonly name: string;
    readonly help: string;
    /** The text that follows "node 1" when the command has succeeded. */
    readonly success: string;
  } | null;
}

/** The node actions, in the order in which `raftarium client --help` lists them. */
export const NODE_ACTIONS = {
  crash: {
    verb: "crash",
    call: "crashNode",
    command: { name: "crash", help: "kill a node with SIGKILL", success: "crashed" },
  },
  restart: {
    verb: "restart",
    call: "restartNode",
    command: { name: "restart", help: "restart a node", success: "restarted" },
  },
  pause: {
    verb: "pause",
    call: "pauseNode",
    command: { name: "pause", help: "pause a node with SIGSTOP", success: "paused" },
  },
  resume: {
    verb: "resume",
    call: "resumeNode",
    command: { name: "resume", help: "resume a paused node with SIGCONT", success: "resumed" },
  },
  stop: {
    verb: "stop",
    call: "stopNode",
    command: {
      name: "stop",
      help: "stop a node gracefully with SIGTERM; a leader transfers leadership first",
      success: "stopped",
    },
  },
  "remove-node": {
    verb: "remove",
    call: "removeNode",
    command: {
      name: "remove",
      help: "remove a node from the cluster, then stop it",
      success: "removed",
    },
  },
  "transfer-leadership": {
    verb: "hand leadership to",
    call: "transferLeadership",
    command: { name: "transfer", help: "transfer leadership to a node", success: "asked to lead" },
  },
  campaign: {
    verb: "time out",
    call: "campaign",
    command: {
      name: "campaign",
      help: "fire a node's election timer now",
      success: "timed out: campaigning",
    },
  },
  snapshot: { verb: "take a snapshot of", call: "takeSnapshot", command: null },
  wipe: { verb: "wipe", call: "wipeNode", command: null },
} as const satisfies Record<string, NodeAction>;

export type NodeActionKind = keyof typeof NODE_ACTIONS;

export function isNodeAction(kind: string): kind is NodeActionKind {
  return kind in NODE_ACTIONS;
}
