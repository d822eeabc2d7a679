/** The part of an interactive cluster that only requests need: its clients and the nodes' services. */
import { OPERATOR_HEADER } from "@raftarium/protocol/headers";
import { OPERATOR_KEY, startServer } from "../server/virtual-server.ts";
import { InteractiveClient } from "./client.ts";
import { LongLivedClients, type LongLivedClientPorts } from "./long-lived-clients.ts";
import { createMaintenance } from "./maintenance.ts";
import type { ClusterServices } from "./options.ts";
import { createSimulatedSteadyWriter } from "./steady-writer.ts";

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
    user: new InteractiveClient(ports),
    longLived: new LongLivedClients(ports, emit),
    setSteadyWrites: createSimulatedSteadyWriter(ports, emit),
    maintain: createMaintenance(ports),
  };
}
