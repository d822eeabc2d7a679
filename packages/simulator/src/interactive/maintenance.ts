/** Revokes leases and compacts the history of an interactive cluster, as an operator would. */
import type { ActionOf } from "@raftarium/faults";
import { encodeCommand, type Command } from "@raftarium/kv";
import { VirtualClient, type VirtualClientPorts } from "../clients/virtual-client.ts";
import { leaderOf } from "../environment/fleet.ts";
import { ACTION_SUCCEEDED, type ActionResultCallback } from "./membership.ts";

const TIMES = { timeoutMs: 5000, attemptMs: 5000, retryMs: 0, attemptsMax: 1 };

export function createMaintenance(ports: Omit<VirtualClientPorts, "linkUs">) {
  const client = new VirtualClient({ ...ports, linkUs: () => 0 });
  return (action: ActionOf<"revoke-lease" | "compact">, done: ActionResultCallback): void => {
    const what = action.kind === "compact" ? "compact" : `revoke lease ${action.leaseId}`;
    const leader = leaderOf(ports.fleet);
    const current = leader?.running?.kv.stats().revision;
    if (leader === null || current === undefined) {
      return done({ ok: false, message: `cannot ${what}: expected a leader, found none` });
    }
    const command: Command =
      action.kind === "compact"
        ? { kind: "compact", revision: action.revision || current }
        : { kind: "lease-revoke", id: BigInt.asIntN(64, BigInt(`0x${action.leaseId}`)) };
    const read = { range: null, serializable: false, requestId: null };
    const nodeRequest = { ...read, command: encodeCommand(command) };
    const call = { nodeRequest, nodeOf: () => leader.nodeId, nodeCount: 1, ...TIMES };
    client.call({ kind: "write", ...call }, (reply) =>
      done(
        reply.outcome === "ok"
          ? ACTION_SUCCEEDED
          : { ok: false, message: `cannot ${what}: ${reply.message}` },
      ),
    );
  };
}
