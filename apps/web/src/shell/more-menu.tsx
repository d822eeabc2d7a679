/** The More menu: help, tools that few users need, and the other data sources. */
import { NEW_RUN_PARAMETERS } from "@raftarium/sim-cluster/link-switches";
import { useSelector, useServices, useStore } from "../state/hooks.ts";
import type { Simulation } from "../state/simulation.ts";
import { openHelp, toggleHammer, uiStore } from "../state/ui.ts";
import { useEscape } from "../ui/escape.ts";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { MenuButton } from "../ui/menu-button.tsx";
import { useShortcuts } from "../ui/shortcuts.ts";
import { IS_STATIC_BUILD, RealClusterLink } from "../ui/real-cluster-link.tsx";

const MoreItems = lazyComponent(() => import("./more-items.tsx"));

/** A form that starts a new simulation. The seed determines its timeouts, delays and elections. */
function NewSimulationForm({ simulation }: { readonly simulation: Simulation }) {
  const { seed, nodeCount } = useStore(simulation.state);
  const fields = [
    ["Seed", "simulate", seed + 1, undefined],
    ["Nodes", "nodes", nodeCount, 9],
  ] as const;
  return (
    <form id="new-simulation" className="source-more" popover="auto" method="get">
      {fields.map(([label, name, value, max]) => (
        <label key={name}>
          {label}
          <input
            className="field"
            name={name}
            type="number"
            min={1}
            max={max}
            required
            defaultValue={value}
          />
        </label>
      ))}
      {Object.entries(NEW_RUN_PARAMETERS).map(([name, value]) => (
        <input key={name} type="hidden" name={name} value={value} />
      ))}
      <button type="submit" className="button primary">
        Start
      </button>
    </form>
  );
}

export function MoreMenu() {
  const { simulation } = useServices();
  const hammer = useSelector(uiStore, (state) => state.hammer);
  useEscape(toggleHammer, hammer);
  useShortcuts(({ key }) => {
    if (key === "?") openHelp();
    else if (key === "k" || key === "K") toggleHammer();
    else return false;
    return true;
  });
  return (
    <>
      <MenuButton title="Help, theme and more" renderMenu={(props) => <MoreItems {...props} />}>
        More
      </MenuButton>
      {simulation === null ? null : <NewSimulationForm simulation={simulation} />}
      {IS_STATIC_BUILD ? (
        <p id="real-processes" className="source-more" popover="auto">
          <RealClusterLink />
        </p>
      ) : null}
    </>
  );
}
