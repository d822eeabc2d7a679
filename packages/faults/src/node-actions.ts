/**
 * The table of actions whose only parameter is a node id. Action lists, the RPCs of a live cluster
 * and `raftarium client` all take their definitions from this table.
 */

/**
 * Creates a row of NODE_ACTIONS.
 * @param verb the verb in the action's description, as in "crash node 1".
 * @param call the name of the PlaygroundService RPC.
 * @param command the name, help text and success message of the `raftarium client` command. Omitted if
 *   `raftarium client` defines the command itself or has none.
 */
function defineNodeAction<const Call extends string>(
  verb: string,
  call: Call,
  command?: readonly [name: string, help: string, done: string],
) {
  return { verb, call, command };
}

/** The node actions, in the order in which `raftarium client --help` lists them. */
export const NODE_ACTIONS = {
  crash: defineNodeAction("crash", "crashNode", ["crash", "kill a node with SIGKILL", "crashed"]),
  restart: defineNodeAction("restart", "restartNode", ["restart", "restart a node", "restarted"]),
  pause: defineNodeAction("pause", "pauseNode", ["pause", "pause a node with SIGSTOP", "paused"]),
  resume: defineNodeAction("resume", "resumeNode", [
    "resume",
    "resume a paused node with SIGCONT",
    "resumed",
  ]),
  stop: defineNodeAction("stop", "stopNode", [
    "stop",
    "stop a node gracefully with SIGTERM; a leader transfers leadership first",
    "stopped",
  ]),
  "remove-node": defineNodeAction("remove", "removeNode", [
    "remove",
    "remove a node from the cluster, then stop it",
    "removed",
  ]),
  "transfer-leadership": defineNodeAction("hand leadership to", "transferLeadership", [
    "transfer",
    "transfer leadership to a node",
    "asked to lead",
  ]),
  campaign: defineNodeAction("time out", "campaign", [
    "campaign",
    "fire a node's election timer now",
    "timed out: campaigning",
  ]),
  snapshot: defineNodeAction("take a snapshot of", "takeSnapshot"),
  wipe: defineNodeAction("wipe", "wipeNode"),
};

export type NodeActionKind = keyof typeof NODE_ACTIONS;

export function isNodeAction(kind: string): kind is NodeActionKind {
  return kind in NODE_ACTIONS;
}
