/** Runs the steady writer against simulated nodes, through the client library. */
import { createSteadyWriter } from "@raftarium/faults";
import { STEADY_WRITER } from "@raftarium/observer";
import { KV } from "@raftarium/protocol/etcd";
import { REQUEST_ID_HEADER } from "@raftarium/protocol/headers";
import { spawn } from "@raftarium/client-core";
import { VirtualClient, type VirtualClientPorts } from "../clients/virtual-client.ts";
import type { ClusterServices } from "./options.ts";

/** Returns a function that starts or stops the writer. */
export function createSimulatedSteadyWriter(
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
