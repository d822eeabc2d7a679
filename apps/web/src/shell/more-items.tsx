/** The items of the More menu, which load when it is first opened. */
import { showAllControls } from "../panels/first-screen.ts";
import { directionStore } from "../state/direction.ts";
import { inspectClient, openPanelsStore } from "../state/open-panels.ts";
import { useServices, useStore } from "../state/hooks.ts";
import { seekTo } from "../state/seek.ts";
import {
  chooseGuide,
  chooseTheme,
  contrastQuery,
  openHelp,
  toggleHammer,
  uiStore,
} from "../state/ui.ts";
import type { OpenMenuProps } from "../ui/menu-button.tsx";
import { Menu, type MenuItem } from "../ui/menu.tsx";
import { IS_STATIC_BUILD } from "../ui/real-cluster-link.tsx";
import { startProcessesOver, startSimulationOver } from "./start-over.ts";
import { useCanStartOver } from "./use-can-start-over.ts";

interface Item extends MenuItem {
  readonly run: () => void;
}

const showPopover = (id: string) => () => document.getElementById(id)?.showPopover();

const ENLARGE_LOGS: Item = {
  name: "Enlarge the logs",
  hint: "in place of the ring",
  run: () => openPanelsStore.change({ isLogEnlarged: true, logOpen: false }),
};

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

function useStartOverItems(): readonly Item[] {
  const { timeline, simulation, source } = useServices();
  const { commands } = source;
  if (!useCanStartOver()) return [];
  const run = (): void =>
    void (simulation === null
      ? startProcessesOver(commands, timeline.recording().view())
      : startSimulationOver(simulation, timeline.recording().view()));
  return [{ name: "Start over", hint: "with an empty cluster", final: true, run }];
}

export default function MoreItems({ anchor, onClose }: OpenMenuProps) {
  const { timeline, simulation } = useServices();
  const { theme, hammer, hasGuide } = useStore(uiStore);
  const { live, connection, view } = timeline.getState();
  const startOverItems = useStartOverItems();
  const clientId = view.clients?.at(-1)?.id;
  const showsRing = directionStore.get().stage === null && !openPanelsStore.get().isLogEnlarged;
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
    ...(hasGuide ? [] : [{ name: "Show the guide", hint: "", run: () => chooseGuide(true) }]),
    ...(clientId === undefined
      ? []
      : [{ name: "Inspect a client", hint: "", run: () => inspectClient(clientId) }]),
    ...(showsRing ? [ENLARGE_LOGS] : []),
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
