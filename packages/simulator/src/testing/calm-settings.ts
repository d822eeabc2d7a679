/** Settings without faults, in which every API script runs to its end. */
import { RELIABLE_NETWORK } from "@raftarium/sim-environment/base/swarm-settings";

export const CALM = {
  faults: [],
  network: RELIABLE_NETWORK,
  priorities: false,
  lateFounderUs: 0,
  syncUsMin: 200,
  syncJitterUs: 1000,
  snapshotReadUsMax: 0,
};

/** A sole voter with such a disk often grants a lock before the cancellation arrives. */
export const FAST_GRANTS = { nodeCount: 1, overrides: { ...CALM, syncUsMin: 1, syncJitterUs: 0 } };
