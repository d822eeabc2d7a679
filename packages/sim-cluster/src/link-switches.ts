/**
 * Lists the switches that exist only so that released links, lessons and solutions replay their runs.
 * Besides the options below, these special cases have that purpose:
 *
 * - `isLegacy` gives an action its earlier meaning (action-schema.ts). It is false in new actions.
 * - `searchesForLeader` is true in the real client, but here only for steady writes.
 * - A scripted step ends at the next event, and a user's step at the next listed one (session.ts).
 * - In every run, lease-holder.ts adds no margin up to `FAST_ROUND_TRIP_MS_MAX`, and lessor.ts
 *   revokes expired leases in grant order.
 */
import { EXTRA_DELAY_MS } from "@raftarium/faults";

/** Each option is on in real nodes and new runs, and off in a link without `parameter=value`. */
export const LINK_SWITCHES = [
  // A node applies a batch in one turn. Runs up to 0.5.0 split it into four.
  { option: "appliesWholeBatches", parameter: "apply", value: "whole" },
  // One of two simultaneous pre-candidates withdraws. In runs up to 0.10.0, both continue.
  { option: "preVoteTieBreak", parameter: "tiebreak", value: "on" },
  // A stale node ends its watches and waits. In runs up to 0.11.0, they stay open.
  { option: "endsStaleCalls", parameter: "stale", value: "end" },
  // A membership change continues after its timeout. In runs up to 0.16.0, it is forgotten.
  { option: "finishesLateChanges", parameter: "late", value: "finish" },
] as const;

export type LinkSwitches = Partial<Record<(typeof LINK_SWITCHES)[number]["option"], boolean>>;

export const ALL_SWITCHES_ON: LinkSwitches = Object.fromEntries(
  LINK_SWITCHES.map(({ option }) => [option, true]),
);

/** The URL parameters with a new run's values. A link without `delay` has no extra delay per hop. */
export const NEW_RUN_PARAMETERS: Readonly<Record<string, string>> = {
  delay: String(EXTRA_DELAY_MS),
  ...Object.fromEntries(LINK_SWITCHES.map(({ parameter, value }) => [parameter, value])),
};
