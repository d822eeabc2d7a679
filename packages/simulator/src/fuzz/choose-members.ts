/** Chooses membership and data loss faults that the cluster can survive. */
import type { Chance } from "../base/rng.ts";
import type { FaultTargets } from "../clients/operator.ts";
import type { FaultAction } from "../base/faults.ts";
import type { FaultKind } from "../base/swarm-settings.ts";

type MembersKind = Extract<
  FaultKind,
  "bit rot" | "lost directory" | "second founder" | "add member" | "remove member" | "swap members"
>;

/** Clusters of this size or smaller are not shrunk by removing a member. */
const VOTERS_MIN = 3;
const VOTERS_MAX = 9;

/**
 * Chooses a membership or data loss fault that the cluster can survive. Returns null while a change
 * is in progress or a voter is unusable, because a lost disk already counts as a failure.
 */
export function chooseMembers(
  kind: MembersKind,
  targets: FaultTargets,
  rng: Chance,
): FaultAction | null {
  const { fleet, operator } = targets;
  const { nextId } = fleet;
  if (operator.busy) return null;
  let newest = fleet.all[0]!.configuration;
  for (const { configuration } of fleet.all) {
    if (configuration.index > newest.index) newest = configuration;
  }
  const { voters, votersOutgoing } = newest.configuration;
  const isHealthy = votersOutgoing.length === 0 && voters.every((nodeId) => fleet.isUsable(nodeId));
  if (!isHealthy) return null;
  switch (kind) {
    case "bit rot": {
      if (voters.length < VOTERS_MIN || nextId === null) return null;
      const nodeId = rng.pick(voters);
      const place = rng.fraction();
      return { kind, nodeId, place, bit: rng.integer(0, 7), newId: nextId };
    }
    case "lost directory": {
      if (voters.length < VOTERS_MIN || nextId === null) return null;
      // Peers can detect a lost directory only if they know its ID.
      const isGuarded = voters.every((nodeId) => fleet.find(nodeId)?.knowsDirectories(voters));
      if (!isGuarded) return null;
      const [one = 0, other = 0] = rng.shuffled(voters);
      // Only a minority may lose their data at the same time.
      if (voters.length < 5 || !rng.happens(0.3)) return { kind, nodeId: one, newId: nextId };
      const newIds = [nextId, nextId + 1] as const;
      return { kind: "swapped directories", nodeIds: [one, other], newIds };
    }
    case "second founder":
      return nextId === null ? null : { kind, nodeId: nextId };
    case "add member":
      if (voters.length >= VOTERS_MAX || nextId === null) return null;
      return { kind: "members", joining: [nextId], leaving: [], atOnce: rng.happens(0.2) };
    case "remove member": {
      if (voters.length <= VOTERS_MIN) return null;
      const leaving = [rng.pick(voters)];
      return { kind: "members", joining: [], leaving, atOnce: rng.happens(0.2) };
    }
    case "swap members": {
      if (voters.length < VOTERS_MIN || nextId === null) return null;
      const count = rng.integer(1, 2);
      const leaving = rng.shuffled(voters).slice(0, count);
      const joining = leaving.map((_, at) => nextId + at);
      return { kind: "members", joining, leaving, atOnce: rng.happens(0.7) };
    }
  }
}

/**
 * Chooses a copy or move fault. Returns null until the voters know each other's directory IDs,
 * because a copy would otherwise look like a new member.
 */
export function chooseMove(
  kind: "copy" | "move",
  { fleet }: FaultTargets,
  rng: Chance,
): FaultAction | null {
  const { voters } = fleet.all[0]!.configuration.configuration;
  const isGuarded = voters.every((nodeId) => fleet.find(nodeId)?.knowsDirectories(voters));
  if (voters.length === 0 || !isGuarded) return null;
  if (kind === "copy") {
    return { kind, nodeId: rng.pick(voters), laterUs: rng.integer(1, 2_000_000) };
  }
  const corrected = rng.pick(["own", "theirs", "all"] as const);
  const count = corrected === "own" ? 1 : rng.integer(1, voters.length);
  const nodeIds = corrected === "all" ? voters : rng.shuffled(voters).slice(0, count);
  return { kind, nodeIds, corrected };
}
