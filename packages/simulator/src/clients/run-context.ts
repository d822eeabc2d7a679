/** Defines the context of a simulation run that workloads and the nemesis use. */
import type { Rng } from "../../../sim-environment/src/base/rng.ts";
import type { Fleet } from "../../../sim-environment/src/environment/fleet.ts";
import type { Network } from "../../../sim-environment/src/environment/network.ts";
import type { ResponseChecker } from "../checks/response-checker.ts";
import type { Swarm } from "../../../sim-environment/src/base/swarm-settings.ts";
import type { Environment } from "../../../sim-environment/src/base/environment.ts";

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
