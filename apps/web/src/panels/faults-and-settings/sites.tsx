/** The settings that place the nodes in sites, and choose the distance between the sites. */
import {
  DEFAULT_ROUND_TRIP_MS,
  ROUND_TRIPS_MS,
  siteLayoutsOf,
  sitesAction,
  type SiteLayout,
} from "@raftarium/faults";
import { commitsWithinSite, isAttached, type ClusterView } from "@raftarium/observer";
import { useState } from "react";
import { isJsonEqual, useTimeline } from "../../state/hooks.ts";
import { NumberSelect } from "../../ui/number-select.tsx";
import { useSettingChange } from "../../ui/use-setting-change.ts";
import { SettingsGroup } from "./fields.tsx";

function formatLayout(layout: SiteLayout): string {
  return layout.length === 0 ? "one site" : layout.join(" + ");
}

function describeSites(view: ClusterView): string {
  if (view.sites === undefined) {
    return siteLayoutsOf(view.nodes.length).length === 0
      ? "A layout needs at least three nodes."
      : "A layout spreads the nodes over data centers. Availability zones are about 2 ms apart.";
  }
  const isLocal = commitsWithinSite(view);
  if (isLocal === null) return "No leader reaches a majority, so writes wait at every site.";
  return isLocal
    ? "The leader's site has a majority, so writes wait for no other site."
    : "The leader's site has no majority, so every write waits for another site.";
}

export function Sites() {
  const nodeCount = useTimeline(({ view }) => view.nodes.length);
  const placement = useTimeline(({ view }) => view.sites);
  const hasAttachedNodes = useTimeline(({ view }) => view.nodes.some(isAttached));
  const description = useTimeline(({ view }) => describeSites(view));
  const change = useSettingChange();
  // A cluster with one site has no round trip, so the panel keeps the choice for the next layout.
  const [chosenMs, setChosenMs] = useState(DEFAULT_ROUND_TRIP_MS);
  const chooseLayout = (layout: SiteLayout): void =>
    change(({ nodes, sites }) => {
      const nodeIds = nodes.map(({ nodeId }) => nodeId);
      return [sitesAction(nodeIds, layout, sites?.roundTripMs ?? chosenMs)];
    });
  const chooseRoundTrip = (roundTripMs: number): void => {
    setChosenMs(roundTripMs);
    change(({ sites }) => {
      const groups = sites?.groups.map(({ nodeIds }) => nodeIds);
      return groups === undefined ? [] : [{ kind: "sites", groups, roundTripMs }];
    });
  };
  // Attached nodes have a real network between them.
  if (hasAttachedNodes) return null;
  const current = placement?.groups.map(({ nodeIds }) => nodeIds.length) ?? [];
  const isCurrent = (layout: SiteLayout): boolean => isJsonEqual(layout, current);
  const usual = [[], ...siteLayoutsOf(nodeCount)];
  // A membership change can lead to a layout that is not offered.
  const layouts = usual.some(isCurrent) ? usual : [...usual, current];
  return (
    <SettingsGroup title="Sites" categories={[]}>
      <div className="control-row">
        <NumberSelect
          label="Layout"
          values={[...layouts.keys()]}
          value={layouts.findIndex(isCurrent)}
          format={(choice) => formatLayout(layouts[choice]!)}
          onChange={(choice) => chooseLayout(layouts[choice]!)}
        />
        <NumberSelect
          label="Round trip"
          name="Round trip between sites"
          values={ROUND_TRIPS_MS}
          value={placement?.roundTripMs ?? chosenMs}
          format={(ms) => `${ms} ms`}
          onChange={chooseRoundTrip}
        />
      </div>
      <p className="control-words">{description}</p>
    </SettingsGroup>
  );
}
