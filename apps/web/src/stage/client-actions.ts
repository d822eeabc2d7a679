/** Builds the list of actions for a client, with a reason for each one that is disabled. */
import type { ClientFaultAction, ClusterAction } from "@raftarium/faults";
import { leaderOf, type ClientState, type ClusterView } from "@raftarium/observer";
import type { MenuItem } from "../ui/menu.tsx";

export interface ClientAction extends MenuItem {
  readonly reason: string | null;
  readonly actions: readonly ClusterAction[];
}

/** Returns a client's actions in menu order. */
export function clientActionsOf(view: ClusterView, client: ClientState): readonly ClientAction[] {
  const { id: clientId, fault: active, leaseIds, connections } = client;
  const fault = (name: string, kind: ClientFaultAction, hint: string): ClientAction => ({
    name,
    hint,
    reason: kind === active ? "already active" : null,
    actions: [{ kind: "client-fault", clientId, fault: kind }],
  });
  const noCommit = view.frozen
    ? "time is frozen"
    : leaderOf(view) === undefined
      ? "there is no leader"
      : null;
  return [
    fault("Cut off", "cut", "blocks all traffic"),
    {
      ...fault("Reset connections", "reset", "once"),
      reason: connections.length === 0 ? "not connected" : null,
    },
    fault("Hold responses", "hold-responses", "requests arrive"),
    fault("Lose the next response", "lose-response", "to a write"),
    {
      ...fault("Restore", "restore", "ends the fault"),
      reason: active === undefined ? "no active fault" : null,
    },
    { ...fault("Refuse connections", "refuse", ""), rare: true },
    { ...fault("Hold new watches", "hold-watches", "other calls still work"), rare: true },
    {
      name: leaseIds.length > 1 ? "Revoke leases" : "Revoke lease",
      hint: "deletes the keys",
      final: true,
      reason: leaseIds.length === 0 ? "no lease" : noCommit,
      actions: leaseIds.map((leaseId) => ({ kind: "revoke-lease", leaseId })),
    },
    {
      name: "Compact",
      hint: "the history of all keys",
      final: true,
      reason: noCommit,
      actions: [{ kind: "compact", revision: 0 }],
    },
  ];
}
