/**
 * Formats the shell commands for controlling a node that has no agent, to be run on the node's
 * host.
 */
import { shellQuote } from "@raftarium/system/command-line";
import type { ProcessView } from "@raftarium/supervisor";

/** The process details that a node reports about itself. */
export interface ReportedProcess {
  readonly pid: number;
  /** Empty if the node is embedded in another program. */
  readonly configFile: string;
}

export type ProcessAction = "start" | "crash" | "pause" | "resume" | "stop";

const SIGNALS: Readonly<Record<Exclude<ProcessAction, "start">, string>> = {
  crash: "-KILL ",
  pause: "-STOP ",
  resume: "-CONT ",
  stop: "",
};

/** A checkout runs the sources, and has no `raftarium` command. */
const NODE_COMMAND = import.meta.url.endsWith(".ts") ? "pnpm raft-node" : "raftarium node";

function commandOf(
  action: ProcessAction,
  address: string,
  reported: ReportedProcess | null,
  isEtcd: boolean,
): string {
  if (action === "start" && reported?.configFile === "") return "the program that embeds this node";
  if (action === "start" && isEtcd) return "etcd, with the same options as before";
  if (action === "start")
    return `${NODE_COMMAND} --config ${shellQuote(reported?.configFile ?? "FILE")}`;
  const port = address.slice(address.lastIndexOf(":") + 1);
  return `kill ${SIGNALS[action]}${reported?.pid ?? `$(lsof -t -i tcp:${port} -s tcp:listen)`}`;
}

/** Returns the error message for an action that must be performed manually on the node's host. */
export function manualActionMessage(
  action: ProcessAction,
  { nodeId, address }: ProcessView,
  reported: ReportedProcess | null,
  isEtcd: boolean,
): string {
  const reason =
    reported === null && !isEtcd
      ? "it has not responded yet, so its agent is unknown. If it has one, restart that agent. Otherwise, on"
      : "it was not started by an agent. On";
  return (
    `cannot ${action} node ${nodeId} from here: ${reason} its host ` +
    `(${address}), run: ${commandOf(action, address, reported, isEtcd)}`
  );
}
