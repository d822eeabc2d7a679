/** The More menu: help, tools that few users need, and the other data sources. */
import { EXTRA_DELAY_MS } from "@raftarium/faults";
import { showAllControls } from "../panels/first-screen.ts";
import { inspectClient, openPanelsStore } from "../state/open-panels.ts";
import { useServices, useStore } from "../state/hooks.ts";
import { challengeNavigation } from "../state/challenge-navigation.ts";
import { lessonNavigation } from "../state/lesson-navigation.ts";
import { seekTo } from "../state/seek.ts";
import type { Simulation } from "../state/simulation.ts";
import { chooseTheme, contrastQuery, uiStore } from "../state/ui.ts";
import { MenuButton, type OpenMenuProps } from "../ui/menu-button.tsx";
import { Menu, type MenuItem } from "../ui/menu.tsx";
import { useShortcuts } from "../ui/shortcuts.ts";
import { IS_STATIC_BUILD, RealClusterLink } from "../ui/real-cluster-link.tsx";
import { startProcessesOver, startSimulationOver } from "./start-over.ts";

interface Item extends MenuItem {
  readonly run: () => void;
}

const openHelp = () => uiStore.change({ helpOpen: true });
const toggleHammer = () => uiStore.change({ hammer: !uiStore.get().hammer });
const showPopover = (id: string) => () => document.getElementById(id)?.showPopover();

function sourceItems(isSimulated: boolean, isRecorded: boolean): readonly Item[] {
  const simulate: Item = isSimulated
    ? { name: "New simulation", hint: "seed and size", run: showPopover("new-simulation") }
    : {
        name: "Simulate a cluster",
        hint: "in this browser",
        run: () => location.assign("?simulate"),
      };
  const real: Item = {
    name: "Run on real processes",
    hint: "",
    run: IS_STATIC_BUILD ? showPopover("real-processes") : () => location.assign("."),
  };
  const items = isSimulated || isRecorded ? [simulate, real] : [simulate];
  return items.map((item) => ({ ...item, rare: true }));
}

/** Returns no item for attached nodes, recordings and copies, or for lessons and challenges. */
function useStartOverItems(): readonly Item[] {
  const { timeline, simulation, source } = useServices();
  const { commands } = source;
  const { nodes } = timeline.getState().view;
  const isAttached = nodes.some(({ clockErrorUs }) => clockErrorUs !== undefined);
  const isOwn = simulation === null ? commands.startOver !== undefined : simulation.origin === null;
  const isGuided =
    lessonNavigation.get().shown === "lesson" || challengeNavigation.get().shown === "challenge";
  if (isAttached || !isOwn || isGuided) return [];
  const run = (): void =>
    void (simulation === null ? startProcessesOver(commands) : startSimulationOver(simulation));
  return [{ name: "Start over", hint: "with an empty cluster", final: true, run }];
}

function MoreItems({ anchor, onClose }: OpenMenuProps) {
  const { timeline, simulation } = useServices();
  const { theme, hammer } = useStore(uiStore);
  const { live, connection, view } = timeline.getState();
  const startOverItems = useStartOverItems();
  const clientId = view.clients?.at(-1)?.id;
  const other = theme === "dark" ? "light" : "dark";
  const hold = () => seekTo(timeline, timeline.getState().nowUs - 1);
  const items: readonly Item[] = [
    { name: "Help and glossary", hint: "?", run: openHelp },
    {
      name: "Rules of Raft",
      hint: "Figure 2",
      run: () => openPanelsStore.change({ rulesOpen: true }),
    },
    ...(openPanelsStore.get().isBrief
      ? [{ name: "Show all controls", hint: "", run: showAllControls }]
      : []),
    ...(clientId === undefined
      ? []
      : [{ name: "Inspect a client", hint: "", run: () => inspectClient(clientId) }]),
    { name: "Click to crash", hint: hammer ? "on (K)" : "K", run: toggleHammer },
    ...(live ? [{ name: "Pause playback", hint: "the cluster keeps running", run: hold }] : []),
    // In a high-contrast theme, the system controls the colors.
    ...(contrastQuery.matches
      ? []
      : [{ name: `Use the ${other} theme`, hint: "", run: () => chooseTheme(other) }]),
    ...sourceItems(simulation !== null, connection.state === "recorded"),
    ...startOverItems,
  ];
  const choose = (item: Item) => {
    onClose();
    item.run();
  };
  return <Menu anchor={anchor} label="More" items={items} onClose={onClose} onChoose={choose} />;
}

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
      <input type="hidden" name="delay" value={EXTRA_DELAY_MS} />
      <input type="hidden" name="apply" value="whole" />
      <button type="submit" className="button primary">
        Start
      </button>
    </form>
  );
}

export function MoreMenu() {
  const { simulation } = useServices();
  useShortcuts(({ key }) => {
    if (key === "?") openHelp();
    else if (key === "k" || key === "K" || (key === "Escape" && uiStore.get().hammer))
      toggleHammer();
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
