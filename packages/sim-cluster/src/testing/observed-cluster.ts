/** A test helper that pairs a simulated cluster with the view built from its observations. */
import type { ClientRequest, ClusterAction } from "@raftarium/faults";
import { createFold, leaderOf, nodeById } from "@raftarium/observer";
import type { ClusterNode, ClusterView, Observation } from "@raftarium/observer";
import type { Sabotage } from "@raftarium/sim-environment/base/environment";
import type { RequestResult } from "../client.ts";
import { SimulatedCluster } from "../index.ts";
import type { ActionResult } from "../membership.ts";
import type { ClusterOptions } from "../options.ts";

const SECOND = 1_000_000;

export const PUT_REQUEST: ClientRequest = {
  operation: "put",
  key: "fruit",
  value: "pear",
  nodeId: null,
  serializable: false,
  once: false,
  requestId: "put",
  timeoutMs: 5000,
};
export const GET_REQUEST: ClientRequest = {
  ...PUT_REQUEST,
  operation: "get",
  value: "",
  requestId: "get",
};

export class ObservedCluster {
  readonly observations: Observation[] = [];
  readonly cluster: SimulatedCluster;
  readonly #fold = createFold();

  constructor(
    seed = 1,
    nodeCount = 5,
    sabotage: Sabotage = {},
    options: Partial<ClusterOptions> = {},
  ) {
    const onObservation = (observation: Observation): void => {
      this.observations.push(observation);
      this.#fold.apply(observation);
    };
    this.cluster = new SimulatedCluster({ seed, nodeCount, onObservation, sabotage, ...options });
  }

  get view(): ClusterView {
    return this.#fold.snapshot();
  }

  get leaderId(): number {
    return leaderOf(this.view)?.nodeId ?? 0;
  }

  node(nodeId: number): ClusterNode {
    const found = nodeById(this.view, nodeId);
    if (found === undefined) throw new Error(`there is no node ${nodeId}`);
    return found;
  }

  run(seconds: number): this {
    this.cluster.run(this.cluster.nowUs + seconds * SECOND);
    return this;
  }

  /** Performs an action and returns its result, or undefined if it takes longer than 30 s. */
  act(action: ClusterAction): ActionResult | undefined {
    const results: ActionResult[] = [];
    this.cluster.act(action, (result) => void results.push(result));
    for (let tenth = 0; tenth < 300 && results.length === 0; tenth += 1) this.run(0.1);
    return results[0];
  }

  ask(request: ClientRequest): RequestResult | undefined {
    const results: RequestResult[] = [];
    this.cluster.ask(request, (result) => void results.push(result));
    for (let tenth = 0; tenth < 300 && results.length === 0; tenth += 1) this.run(0.1);
    return results[0];
  }
}
