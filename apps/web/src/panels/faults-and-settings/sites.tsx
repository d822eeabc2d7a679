/** The settings that place the nodes in sites, and choose the distance between the sites. */
import {
  DEFAULT_ROUND_TRIP_MS,
  ROUND_TRIPS_MS,
  siteLayoutsOf,
  sitesAction,
  type ActionOf,
  type SiteLayout,
} from "@raftarium/faults";
import { commitsWithinSite, type ClusterView } from "@raftarium/observer";
import { useState } from "react";
import { isJsonEqual, useCommands, useTimeline } from "../../state/hooks.ts";
import { reportResult } from "../../ui/notices.tsx";
import { NumberSelect } from "../../ui/number-select.tsx";
import { SettingsGroup } from "./fields.tsx";

function formatLayout(layout: SiteLayout): string {
  return layout.length === 0 ? "one site" : layout.join(" + ");
}

function describeSites(view: ClusterView): string {
  if (view.sites === undefined) {
    return siteLayoutsOf(view.nodes.length).length === 0
      ? "A layout needs at least three nodes."
      : "A layout spreads the nodes over data centers.";
  }
  const isLocal = commitsWithinSite(view);
  if (isLocal === null) return "No leader reaches a majority, so writes wait at every site.";
  return isLocal
    ? "The leader's site has a majority, so writes wait for no other site."
    : "The leader's site has no majority, so every write waits for another site.";
}

/**
 * Returns the current setting and a function that changes it. A choice counts before the cluster
 * reports it, so that a second choice does not undo the first.
 */
function useSitesSetting(): readonly [ActionOf<"sites">, (next: ActionOf<"sites">) => void] {
  const commands = useCommands();
  const sites = useTimeline(({ view }) => view.sites, isJsonEqual);
  const [chosen, setChosen] = useState<ActionOf<"sites"> | null>(null);
  const [lastSites, setLastSites] = useState(sites);
  if (!isJsonEqual(lastSites, sites)) {
    setLastSites(sites);
    setChosen(null);
  }
  const current = chosen ?? {
    kind: "sites",
    groups: sites?.groups.map(({ nodeIds }) => nodeIds) ?? [],
    roundTripMs: sites?.roundTripMs ?? DEFAULT_ROUND_TRIP_MS,
  };
  const choose = (next: ActionOf<"sites">): void => {
    setChosen(next);
    // With one site, the round trip is only kept for the next layout.
    if (current.groups.length === 0 && next.groups.length === 0) return;
    const result = commands.act(next);
    reportResult(result);
    void result.then(({ ok }) => (ok ? undefined : setChosen(null)));
  };
  return [current, choose];
}

export function Sites() {
  const nodeIds = useTimeline(({ view }) => view.nodes.map(({ nodeId }) => nodeId), isJsonEqual);
  const isAttached = useTimeline(({ view }) =>
    view.nodes.some(({ clockErrorUs }) => clockErrorUs !== undefined),
  );
  const description = useTimeline(({ view }) => describeSites(view));
  const [setting, choose] = useSitesSetting();
  // Attached nodes have a real network between them.
  if (isAttached) return null;
  const current = setting.groups.map(({ length }) => length);
  const isCurrent = (layout: SiteLayout): boolean => isJsonEqual(layout, current);
  const usual = [[], ...siteLayoutsOf(nodeIds.length)];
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
          onChange={(choice) => choose(sitesAction(nodeIds, layouts[choice]!, setting.roundTripMs))}
        />
        <NumberSelect
          label="Round trip"
          name="Round trip between sites"
          values={ROUND_TRIPS_MS}
          value={setting.roundTripMs}
          format={(ms) => `${ms} ms`}
          onChange={(roundTripMs) => choose({ ...setting, roundTripMs })}
        />
      </div>
      <p className="control-words">{description}</p>
    </SettingsGroup>
  );
}
