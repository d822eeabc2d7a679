/** Revokes leases and compacts the history of an interactive cluster, as an operator would. */
import type { ActionOf } from "@raftarium/faults";
import type { KeyCommand } from "@raftarium/kv";
import { VirtualClient, onceAt, type VirtualClientPorts } from "../clients/virtual-client.ts";
import { leaderOf } from "../environment/fleet.ts";
import { ACTION_SUCCEEDED, type ActionResultCallback } from "./membership.ts";

export function createMaintenance(ports: VirtualClientPorts) {
  const client = new VirtualClient(ports, "");
  return (action: ActionOf<"revoke-lease" | "compact">, done: ActionResultCallback): void => {
    const what = action.kind === "compact" ? "compact" : `revoke lease ${action.leaseId}`;
    const leader = leaderOf(ports.fleet);
    const current = leader?.running?.kv.stats().revision;
    if (leader === null || current === undefined) {
      return done({ ok: false, message: `cannot ${what}: expected a leader, found none` });
    }
    const command: KeyCommand =
      action.kind === "compact"
        ? { kind: "compact", revision: action.revision || current }
        : { kind: "lease-revoke", id: BigInt.asIntN(64, BigInt(`0x${action.leaseId}`)) };
    client.send(command, onceAt(leader.nodeId, "write"), (reply) =>
      done(
        reply.outcome === "ok"
          ? ACTION_SUCCEEDED
          : { ok: false, message: `cannot ${what}: ${reply.message}` },
      ),
    );
  };
}
