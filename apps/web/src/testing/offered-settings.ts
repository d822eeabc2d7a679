/** Lists the settings that the page offers, with the actions that apply them. */
import {
  DEFAULT_TIMING,
  NO_LINK_FAULT,
  ROUND_TRIPS_MS,
  hostFaultAction,
  siteLayoutsOf,
  sitesAction,
} from "@raftarium/faults";
import type { ClusterAction, RaftTiming } from "@raftarium/faults";
import { HOST_FAULTS, linkKey, type ClusterView } from "@raftarium/observer";
import { setOnAllLinks, type LinkSetting } from "../panels/faults-and-settings/shapes.ts";
import * as offered from "../ui/offered-values.ts";

export const LEADER_ID = 1;

export interface Setting {
  /** The label of the control. Two values of one control cannot be combined. */
  readonly control: string;
  readonly value: number | string;
  readonly action: (view: ClusterView) => ClusterAction;
}

function listValues(
  control: string,
  values: readonly number[],
  defaultValue: number,
  action: (value: number, view: ClusterView) => ClusterAction,
): Setting[] {
  return values
    .filter((value) => value !== defaultValue)
    .map((value) => ({ control, value, action: (view) => action(value, view) }));
}

const setTiming =
  (update: (ms: number, now: RaftTiming) => Partial<RaftTiming>) =>
  (ms: number, { timing = DEFAULT_TIMING }: ClusterView): ClusterAction => ({
    kind: "timing",
    timing: { ...timing, ...update(ms, timing) },
  });

// The page offers a heartbeat only below the election timeout, so each adjusts the other.
const withTimeout = (ms: number, now: RaftTiming): Partial<RaftTiming> => ({
  heartbeatMs:
    ms > now.heartbeatMs ? now.heartbeatMs : offered.HEARTBEATS_MS.findLast((one) => one < ms)!,
  electionTimeoutMinMs: ms,
  electionTimeoutMaxMs: ms + now.electionTimeoutMaxMs - now.electionTimeoutMinMs,
});
const withHeartbeat = (ms: number, now: RaftTiming): Partial<RaftTiming> => ({
  ...withTimeout(
    Math.max(
      now.electionTimeoutMinMs,
      offered.TIMEOUTS_MS.find((one) => one > ms)!,
    ),
    now,
  ),
  heartbeatMs: ms,
});
const withRange = (ms: number, now: RaftTiming): Partial<RaftTiming> => ({
  electionTimeoutMaxMs: now.electionTimeoutMinMs + ms,
});

function listTimingSettings(): Setting[] {
  const { heartbeatMs, electionTimeoutMinMs: minMs, electionTimeoutMaxMs: maxMs } = DEFAULT_TIMING;
  const basicElections = setTiming(() => ({ preVote: false, checkQuorum: false }));
  return [
    ...listValues("Heartbeat", offered.HEARTBEATS_MS, heartbeatMs, setTiming(withHeartbeat)),
    ...listValues("Election timeout", offered.TIMEOUTS_MS, minMs, setTiming(withTimeout)),
    ...listValues("Random range", offered.SPREADS_MS, maxMs - minMs, setTiming(withRange)),
    { control: "Elections", value: "as in the paper", action: (view) => basicElections(0, view) },
  ];
}

const onAllLinks = (control: string, field: LinkSetting, values: readonly number[]): Setting[] =>
  listValues(control, values, 0, (value, view) => setOnAllLinks(view, field, value));

const onHost = (role: string, nodeId: number): Setting[] =>
  HOST_FAULTS.flatMap((fault) => {
    const { title, values, decode } = fault.dropdown;
    // The other values stand for a disk that is healthy, full or failing.
    const working = values.filter((value) => value > 0);
    return listValues(`${title} of the ${role}`, working, 1, (value) =>
      hostFaultAction(fault, nodeId, decode(value)),
    );
  });

/** Lists each value other than the default. Node 1 leads, and the last node is the tested follower. */
export function listSettings(nodeCount: number): Setting[] {
  const nodeIds = Array.from({ length: nodeCount }, (_, at) => at + 1);
  const onOneLink = (control: string, field: LinkSetting, values: readonly number[]): Setting[] =>
    listValues(control, values, 0, (value, { links }) => {
      const fault = links.get(linkKey(nodeCount, LEADER_ID)) ?? NO_LINK_FAULT;
      return {
        kind: "link",
        link: { ...fault, source: nodeCount, target: LEADER_ID, [field]: value },
      };
    });
  return [
    ...listTimingSettings(),
    ...siteLayoutsOf(nodeCount).flatMap((layout) =>
      ROUND_TRIPS_MS.map((ms) => ({
        control: "Layout",
        value: `${layout.join(" + ")} at ${ms}`,
        action: () => sitesAction(nodeIds, layout, ms),
      })),
    ),
    ...onAllLinks("Delay", "delayMs", offered.DELAYS_MS),
    ...onAllLinks("Jitter", "jitterMs", offered.DELAYS_MS),
    ...onAllLinks("Loss", "dropRate", offered.RATES),
    ...onAllLinks("Duplicates", "duplicateRate", offered.RATES),
    ...onOneLink("Delay to the leader", "delayMs", offered.ONE_LINK_DELAYS_MS),
    ...onOneLink("Loss to the leader", "dropRate", offered.ONE_LINK_LOSSES),
    ...onHost("leader", LEADER_ID),
    ...onHost("follower", nodeCount),
  ];
}

/** Pairs the extreme values of each timeout and the widest layout with slow or lossy links. */
export function listPairs(nodeCount: number): [Setting, Setting][] {
  const all = listSettings(nodeCount);
  const valuesOf = (control: string): Setting[] => all.filter((one) => one.control === control);
  const firsts = [
    ...["Heartbeat", "Election timeout", "Random range", "Elections", "Layout"].map((control) =>
      valuesOf(control).at(-1)!,
    ),
    ...valuesOf("Election timeout").slice(0, 2),
    valuesOf("Random range")[0]!,
  ];
  const seconds = ["Delay", "Jitter", "Loss", "Delay to the leader"].flatMap((control) =>
    valuesOf(control).slice(-3),
  );
  return firsts.flatMap((first) => seconds.map((second): [Setting, Setting] => [first, second]));
}
