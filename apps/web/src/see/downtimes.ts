/** Adds the stops and restarts of killed nodes, which programs do not print, to a run. */
import type { Downtime } from "@raftarium/see";
import type { Observation } from "@raftarium/observer";

function healthChangesOf({ nodeId, incarnation, fromUs, toUs }: Downtime): readonly Observation[] {
  const stamp = { nodeId, incarnation, sequence: 0 };
  const body = { kind: "health-changed", pid: 0, address: "", cause: "", lastWords: "" } as const;
  return [
    { ...stamp, timeUs: fromUs, body: { ...body, health: "stopped" } },
    { ...stamp, timeUs: toUs, body: { ...body, health: "running" } },
  ];
}

/** Returns a function for `flatMap`, which must receive the run's observations in time order. */
export function createDowntimeInserter(
  downtimes: readonly Downtime[],
): (observation: Observation) => readonly Observation[] {
  const pending = downtimes.flatMap(healthChangesOf).toSorted((a, b) => b.timeUs - a.timeUs);
  return (observation) => {
    const due: Observation[] = [];
    while ((pending.at(-1)?.timeUs ?? Infinity) <= observation.timeUs) due.push(pending.pop()!);
    return [...due, observation];
  };
}
