/** Who takes part in a run: for those who ask something of it, or do something to it. */
import type { Chance } from "../base/rng.ts";
import type { Fleet } from "../environment/fleet.ts";
import type { Network } from "../environment/network.ts";
import type { Oracle } from "../checks/oracle.ts";
import type { Swarm } from "../base/swarm-settings.ts";
import type { World } from "../base/environment.ts";

export interface Run extends World {
  readonly swarm: Swarm;
  /** Each part has its own. */
  readonly chance: Chance;
  readonly oracle: Oracle;
  readonly network: Network;
  readonly fleet: Fleet;
  /** Says to a person what was done; null: nobody listens, so nothing is put into words. */
  readonly log: ((text: string) => void) | null;
}
