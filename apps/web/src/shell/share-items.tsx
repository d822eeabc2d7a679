/** The items of the Share menu, which load when it is first opened. */
import { copyLink } from "../share/link.ts";
import { useServices, type AppServices } from "../state/hooks.ts";
import { isThirdPartyCluster } from "../state/node-names.ts";
import { showError } from "../state/ui.ts";
import type { OpenMenuProps } from "../ui/menu-button.tsx";
import { Menu, type MenuItem } from "../ui/menu.tsx";

interface Item extends MenuItem {
  /**
   * Runs the menu item. Items load their code lazily, except 'Copy link': after a lazy load, Safari
   * would no longer treat the clipboard write as a user gesture.
   */
  readonly run: (services: AppServices) => Promise<void>;
}

const files = () => import("../share/files.ts");

const ITEMS: readonly Item[] = [
  {
    name: "Copy link",
    hint: "to this moment",
    run: copyLink,
  },
  {
    name: "Save recording",
    hint: "all of it, as a file",
    run: async ({ timeline }) => (await files()).saveRecording(timeline),
  },
  {
    name: "Save picture",
    hint: "PNG, for slides",
    run: async ({ timeline }) => (await files()).savePng(timeline),
  },
  {
    name: "Save as SVG",
    hint: "sharp at any size",
    run: async ({ timeline }) => (await files()).saveSvg(timeline),
  },
  {
    name: "Save video",
    hint: "ten seconds from here",
    run: async ({ timeline }) => (await import("../share/video.ts")).saveVideo(timeline),
  },
  {
    name: "Open recording",
    hint: "or drop it here",
    run: async ({ read }) => {
      const file = await (await files()).chooseFile();
      if (file !== undefined) await read(file);
    },
  },
  {
    name: "See your own Raft",
    hint: "from what it printed",
    run: async () => location.assign("?output"),
  },
];

// For third-party output, the original file is the one to share, so omit 'Save recording'.
const isOffered = ({ name }: Item) => name !== "Save recording" || !isThirdPartyCluster();

export default function ShareItems({ anchor, onClose }: OpenMenuProps) {
  const services = useServices();
  return (
    <Menu
      anchor={anchor}
      label="Share"
      items={ITEMS.filter(isOffered)}
      onClose={onClose}
      onChoose={(item) => {
        onClose();
        item.run(services).catch(showError);
      }}
    />
  );
}
