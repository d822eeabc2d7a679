/** One cluster from its start to its end: the nodes, their observations and the checkers. */
import { createObservationChecker } from "@raftarium/checker";
import { nowUs } from "@raftarium/system/event-loop";
import { ATTACHED_MERGE_OPTIONS, attachNodes } from "./attached/attach-nodes.ts";
import type { SuccessorCluster } from "./attached/cluster-identity.ts";
import type { AttachOptions } from "./base/options.ts";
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

/**
 * Creates the run of an attached cluster. If another cluster replaces that one, `replace` receives a
 * new run, because the observations and the checkers' state no longer apply.
 */
export function createAttachedRun(
  options: AttachOptions & { readonly clusterId?: bigint },
  report: (text: string) => void,
  replace: (next: ClusterRun) => void,
): ClusterRun {
  const onReplaced = ({ clusterId, addresses }: SuccessorCluster): void => {
    report(
      `Another cluster now runs at ${addresses.join(", ")}, as after a restore or a recovery. ` +
        "The web UI shows that cluster, and starts a new recording.",
    );
    const known = [...new Set([...options.addresses, ...addresses])];
    replace(createAttachedRun({ ...options, clusterId, addresses: known }, report, replace));
  };
  return createClusterRun(
    (stream) => attachNodes({ ...options, stream, report, onReplaced }),
    ATTACHED_MERGE_OPTIONS,
  );
}
