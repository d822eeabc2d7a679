/** The URL of the simulation that a first visitor sees. */
import { NEW_RUN_PARAMETERS } from "@raftarium/sim-cluster/link-switches";

/**
 * Returns the query of a new run, which has seed 42 and behaves like today's real nodes. With
 * further `parameters`, it must name today's switches, or it would run like a released link.
 */
export function newcomerUrl(nodeCount = 5, parameters?: Record<string, string>): string {
  if (parameters === undefined) return `?simulate&nodes=${nodeCount}`;
  const all = { simulate: "42", nodes: String(nodeCount), ...NEW_RUN_PARAMETERS, ...parameters };
  return `?${new URLSearchParams(all).toString()}`;
}
