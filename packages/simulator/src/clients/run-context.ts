/** Defines the context of a simulation run that workloads and the nemesis use. */
import type { Rng } from "../base/rng.ts";
import type { Fleet } from "../environment/fleet.ts";
import type { Network } from "../environment/network.ts";
import type { ResponseChecker } from "../checks/response-checker.ts";
import type { Swarm } from "../base/swarm-settings.ts";
import type { Environment } from "../base/environment.ts";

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
