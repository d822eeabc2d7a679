/** The part of an interactive cluster that only requests need: its clients and the nodes' services. */
import { spawn } from "@raftarium/client-core";
import { createSteadyWriter, type ActionOf } from "@raftarium/faults";
import type { KeyCommand } from "@raftarium/kv";
import { STEADY_WRITER } from "@raftarium/observer";
import { KV } from "@raftarium/protocol/etcd";
import { OPERATOR_HEADER, REQUEST_ID_HEADER } from "@raftarium/protocol/headers";
import {
  VirtualClient,
  onceAt,
  type VirtualClientPorts,
} from "@raftarium/sim-environment/clients/virtual-client";
import { leaderOf } from "@raftarium/sim-environment/environment/fleet";
import { OPERATOR_KEY, startServer } from "@raftarium/sim-environment/server/virtual-server";
import { InteractiveClient } from "./client.ts";
import { LongLivedClients, type LongLivedClientPorts } from "./long-lived-clients.ts";
import { ACTION_SUCCEEDED, type ActionResultCallback } from "./membership.ts";
import type { ClusterServices } from "./options.ts";

export interface ClientSide {
  readonly startServer: typeof startServer;
  readonly user: InteractiveClient;
  readonly longLived: LongLivedClients;
  readonly setSteadyWrites: (running: boolean) => void;
  readonly maintain: ReturnType<typeof createMaintenance>;
}

export type ClientSideFactory = typeof createClientSide;

export function createClientSide(
  given: LongLivedClientPorts,
  emit: ClusterServices["emit"],
): ClientSide {
  // The cluster may be a copy of one that has auth enabled.
  const ports = { ...given, headers: { [OPERATOR_HEADER]: OPERATOR_KEY } };
  return {
    startServer,
    user: new InteractiveClient(ports, emit),
    longLived: new LongLivedClients(ports, emit),
    setSteadyWrites: createSimulatedSteadyWriter(ports, emit),
    maintain: createMaintenance(ports),
  };
}

/** Returns a function that revokes a lease or compacts the history, as an operator would. */
function createMaintenance(ports: VirtualClientPorts) {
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

/** Returns a function that starts or stops the steady writer. */
function createSimulatedSteadyWriter(
  ports: VirtualClientPorts,
  emit: ClusterServices["emit"],
): (running: boolean) => void {
  const { requestId, timeoutMs } = STEADY_WRITER;
  const client = new VirtualClient(ports, requestId);
  const settings = { timeoutMs, headers: { [REQUEST_ID_HEADER]: requestId } };
  return createSteadyWriter({
    timers: client.timers,
    nodeIds: () => ports.fleet.all.map(({ nodeId }) => nodeId),
    connect() {
      const call = client.createCaller({ searchesForLeader: true });
      return (request, done) => spawn(call(KV.method.put, request, "write", settings), done);
    },
    emit: (body) => emit(0, body),
  });
}
