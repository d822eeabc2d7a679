/** One cluster from its start to its end: the nodes, their observations and the checkers. */
import { createObservationChecker } from "@raftarium/checker";
import { nowUs } from "./base/clock.ts";
import { createClientHistory } from "./history/client-history.ts";
import { monitorLinearizability } from "./history/linearizability.ts";
import type { NodeSet } from "./local/local-nodes.ts";
import { monitorClients } from "./observations/client-findings.ts";
import { monitorInvariants } from "./observations/invariants.ts";
import type { MergeOptions } from "./observations/merge.ts";
import { ObservationStream } from "./observations/observation-stream.ts";

export type ClusterRun = ReturnType<typeof createClusterRun>;

export function createClusterRun(
  createNodes: (stream: ObservationStream) => NodeSet,
  merge?: MergeOptions,
) {
  const stream = new ObservationStream({ nowUs, ...(merge && { merge }) });
  const history = createClientHistory(nowUs);
  monitorInvariants(stream, createObservationChecker());
  stream.onChange((_view, observations) => history.observe(observations));
  const stopChecking = monitorLinearizability(history, stream);
  const clientMonitor = monitorClients(stream, nowUs);
  const nodes = createNodes(stream);
  return {
    ...nodes,
    stream,
    history,
    clientMonitor,
    close(): Promise<void> {
      stopChecking();
      clientMonitor.stop();
      stream.close();
      return nodes.close();
    },
  };
}
