/** Defines the context of a simulation run that workloads and the nemesis use. */
import type { Rng } from "@raftarium/sim-environment/base/rng";
import type { Fleet } from "@raftarium/sim-environment/environment/fleet";
import type { Network } from "@raftarium/sim-environment/environment/network";
import type { Swarm } from "@raftarium/sim-environment/base/swarm-settings";
import type { Environment } from "@raftarium/sim-environment/base/environment";
import type { ResponseChecker } from "../checks/response-checker.ts";

export interface RunContext extends Environment {
  readonly swarm: Swarm;
  /** The component's RNG. Components get separate forks so that they do not affect each other. */
  readonly rng: Rng;
  readonly responseChecker: ResponseChecker;
  readonly network: Network;
  readonly fleet: Fleet;
  /**
   * Logs an event for the trace. The function is null if there is no listener, so that callers can
   * skip formatting the text.
   */
  readonly log: ((text: string) => void) | null;
}
