/** The items of the Share menu, which load when it is first opened. */
import { useSentRequests, type SentRequests } from "../panels/client/client-result.tsx";
import { copyLink, linkToLesson } from "../share/link.ts";
import { slideItemsOf, type ShareItem } from "../slides/menu-items.ts";
import { useServices, type AppServices } from "../state/hooks.ts";
import { isThirdPartyCluster } from "../state/node-names.ts";
import { showError } from "../state/ui.ts";
import type { OpenMenuProps } from "../ui/menu-button.tsx";
import { Menu } from "../ui/menu.tsx";
import { addTabToLink } from "./tab-link.ts";

const files = () => import("../share/files.ts");
const moments = () => import("../slides/moments.ts");

/**
 * Items load their code lazily, except 'Copy link': after a lazy load, Safari would no longer treat
 * the clipboard write as a user gesture.
 */
const itemsOf = (services: AppServices, requests: SentRequests): readonly ShareItem[] => [
  {
    name: "Copy link",
    hint: linkToLesson() === null ? "to this moment" : "to this lesson",
    run: () => copyLink(services, addTabToLink),
  },
  {
    name: "Save recording",
    hint: "all of it, as a file",
    run: async () => (await files()).saveRecording(services.timeline),
  },
  ...slideItemsOf(
    async () => {
      // The cluster moves on while the code loads.
      const frame = services.timeline.frame(performance.now());
      return (await moments()).pictureOf(frame, services, requests);
    },
    async () => (await moments()).clipOf(services.timeline),
    "ten seconds from here",
  ),
  {
    name: "Open recording",
    hint: "or drop it here",
    run: async () => {
      const chosen = await (await files()).chooseFiles();
      if (chosen.length > 0) await services.read(chosen);
    },
  },
];

// For third-party output, the original file is the one to share, so omit 'Save recording'.
const isOffered = ({ name }: ShareItem) => name !== "Save recording" || !isThirdPartyCluster();

export default function ShareItems({ anchor, onClose }: OpenMenuProps) {
  const services = useServices();
  const requests = useSentRequests();
  return (
    <Menu
      anchor={anchor}
      label="Share"
      items={itemsOf(services, requests).filter(isOffered)}
      onClose={onClose}
      onChoose={(item) => {
        onClose();
        item.run().catch(showError);
      }}
    />
  );
}
