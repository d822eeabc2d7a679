/** Sends the requests of the playground commands, and formats their responses. */
import { sanitizeForDisplay } from "@raftarium/bytes";
import { isFaulty, type LinkView } from "@raftarium/faults";
import type { ClientState } from "@raftarium/observer";
import { clientStateFromWire, linkFromWire } from "@raftarium/protocol";
import { rpcCallOfAction } from "@raftarium/protocol/actions";
import { Health, Role } from "@raftarium/protocol/observer";
import { PlaygroundService, type GetClusterResponse } from "@raftarium/protocol/playground";
import type { CommandContext } from "./context.ts";
import type { ExitCode } from "./exit-code.ts";
import { formatTableLines } from "./text.ts";

const { method } = PlaygroundService;

export type PlaygroundAction = Parameters<typeof rpcCallOfAction>[0];

/** Sends an action that has an empty response, and prints `done` on success. */
export function sendAction(
  { callPlayground }: CommandContext,
  action: PlaygroundAction,
  done: string,
): Promise<ExitCode> {
  const { method: called, request } = rpcCallOfAction(action);
  return callPlayground(called, request, () => done);
}

export function printCluster({ callPlayground }: CommandContext): Promise<ExitCode> {
  return callPlayground(method.getCluster, {}, clusterText, clusterJson);
}

export function printClients({ callPlayground }: CommandContext): Promise<ExitCode> {
  return callPlayground(
    method.listClients,
    {},
    ({ clients }) => clientsText(clients.map(clientStateFromWire)),
    ({ clients }) => ({ clients: clients.map(clientStateFromWire) }),
  );
}

export function addNode({ callPlayground }: CommandContext): Promise<ExitCode> {
  return callPlayground(method.addNode, {}, ({ nodeId }) => `node ${nodeId} added`, idJson);
}

export function wipeNode({ callPlayground }: CommandContext, wiped: number): Promise<ExitCode> {
  return callPlayground(
    method.wipeNode,
    { nodeId: BigInt(wiped) },
    ({ nodeId }) => `node ${wiped} wiped: it is node ${nodeId} now`,
    idJson,
  );
}

export function setSpeed({ callPlayground }: CommandContext, speed: number): Promise<ExitCode> {
  return callPlayground(method.setSpeed, { speed }, () => `speed ${speed}`);
}

export function freeze({ callPlayground }: CommandContext): Promise<ExitCode> {
  return callPlayground(method.freeze, {}, () => "frozen");
}

export function thaw({ callPlayground }: CommandContext): Promise<ExitCode> {
  return callPlayground(method.thaw, {}, () => "thawed");
}

const idJson = ({ nodeId }: { readonly nodeId: bigint }): object => ({ nodeId: Number(nodeId) });

/** Converts an enum name to kebab case, such as `PRE_CANDIDATE` to `pre-candidate`. */
const toKebabCase = (name: string): string => name.toLowerCase().replaceAll("_", "-");

function enumName(names: Readonly<Record<string, number>>, value: number): string {
  return toKebabCase(Object.keys(names).find((name) => names[name] === value) ?? "unknown");
}

const clusterJson = ({ speed, frozen, nodes, links }: GetClusterResponse): object => ({
  speed,
  frozen,
  nodes: nodes.map((node) => ({
    nodeId: Number(node.id),
    address: node.address,
    pid: node.pid,
    incarnation: Number(node.incarnation),
    health: enumName(Health, node.health),
    role: enumName(Role, node.role),
    term: Number(node.term),
    leaderId: Number(node.leaderId),
    commitIndex: Number(node.commitIndex),
    appliedIndex: Number(node.appliedIndex),
    lastIndex: Number(node.lastIndex),
  })),
  links: links.map(linkFromWire),
});

/** Returns one line for each distinct fault, which lists the links that have it. */
function formatLinkFaults(links: readonly LinkView[]): string[] {
  const groups = new Map<string, string[]>();
  for (const link of links.filter(isFaulty)) {
    const { delayMs, jitterMs, dropRate, duplicateRate, messageKinds } = link;
    const faults = [
      delayMs > 0 && `delay ${delayMs} ms`,
      jitterMs > 0 && `jitter ${jitterMs} ms`,
      dropRate > 0 && `drop ${dropRate}`,
      duplicateRate > 0 && `duplicate ${duplicateRate}`,
    ];
    const kinds = messageKinds.length === 0 ? "" : ` (only ${messageKinds.join(", ")})`;
    const fault = `${link.cut ? "cut" : faults.filter(Boolean).join(", ")}${kinds}`;
    groups.getOrInsert(fault, []).push(`${link.source} to ${link.target}`);
  }
  return [...groups].map(([fault, names]) => `${fault}: ${names.join(", ")}`);
}

function clusterText({ nodes, speed, frozen, links }: GetClusterResponse): string {
  const header = "NODE ADDRESS PID HEALTH ROLE TERM LEADER COMMITTED LAST".split(" ");
  const rows = nodes.map((node) => [
    node.id,
    node.address,
    node.pid || "-",
    enumName(Health, node.health),
    enumName(Role, node.role),
    node.term,
    node.leaderId || "-",
    node.commitIndex,
    node.lastIndex,
  ]);
  return [
    ...formatTableLines(header, rows),
    `speed ${speed}${frozen ? ", frozen" : ""}`,
    ...formatLinkFaults(links.map(linkFromWire)),
  ].join("\n");
}

function clientsText(clients: readonly ClientState[]): string {
  if (clients.length === 0) return "no client has connected";
  const header = "ID NAME PROGRAM NODES WATCHES LEASES CALLS REJECTED FAULT".split(" ");
  const rows = clients.map((client) => {
    const nodeIds = [...new Set(client.connections.map(({ nodeId }) => nodeId))];
    const rejectedCount = client.rejected.reduce((sum, { count }) => sum + count, 0);
    return [
      sanitizeForDisplay(client.id),
      client.name || "-",
      sanitizeForDisplay(client.command || client.agent || "-"),
      nodeIds.toSorted((a, b) => a - b).join(",") || "-",
      client.watches.length,
      client.leaseIds.join(",") || "-",
      client.okCount + rejectedCount,
      rejectedCount,
      client.fault ?? "-",
    ];
  });
  return formatTableLines(header, rows).join("\n");
}
