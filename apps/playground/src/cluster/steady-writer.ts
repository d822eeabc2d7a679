/** Runs the steady writer against real nodes, through the client library. */
import { ScaledClock, createClusterTimeCall } from "@raftarium/client/cluster-time";
import { createSteadyWriter } from "@raftarium/faults";
import { STEADY_WRITER, customMachineOf } from "@raftarium/observer";
import { KV } from "@raftarium/protocol/etcd";
import { REQUEST_ID_HEADER } from "@raftarium/protocol/headers";
import { failedPrecondition } from "../base/errors.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import type { ClusterController } from "./cluster.ts";

/** Returns a function that starts or stops the writer. The writer also stops once `ended` aborts. */
export function createLiveSteadyWriter(
  cluster: Pick<ClusterController, "processes" | "route" | "onRateChange" | "requireControl">,
  stream: Pick<ObservationStream, "emit" | "view">,
  ended: AbortSignal,
): (running: boolean) => void {
  const clock = new ScaledClock();
  cluster.onRateChange((rate) => clock.setRate(rate));
  const nodeIds = (): number[] => cluster.processes().map(({ nodeId }) => nodeId);
  const { requestId, timeoutMs } = STEADY_WRITER;
  const options = { timeoutMs, headers: { [REQUEST_ID_HEADER]: requestId }, signal: ended };
  const setRunning = createSteadyWriter({
    timers: clock,
    nodeIds,
    connect() {
      // Like any client, the writer cannot tell that a node is paused.
      const endpoints = nodeIds().map((nodeId) => ({
        name: String(nodeId),
        connect: () => cluster.route(nodeId, true).transport,
      }));
      const call = createClusterTimeCall(endpoints, clock);
      return (request, done) => void call(KV.method.put, request, "write", options).then(done);
    },
    emit: (body) => stream.emit(0, 1, body),
  });
  ended.addEventListener("abort", () => setRunning(false));
  return (running) => {
    if (running) cluster.requireControl("start steady writes");
    if (running && customMachineOf(stream.view()) !== undefined) {
      throw failedPrecondition(
        "cannot start steady writes: expected the key-value store, found a custom state machine",
      );
    }
    setRunning(running);
  };
}
