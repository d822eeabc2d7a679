/** On narrow screens, this bar's buttons open panels as bottom sheets over the cluster diagram. */
import { Button } from "../ui/button.tsx";
import { useDismiss } from "../ui/escape.ts";
import { useIsNarrow, useStore } from "../state/hooks.ts";
import { openPanelsStore, useTabs } from "../state/open-panels.ts";

const closeTab = (): void => openPanelsStore.change({ logOpen: false });
const closeTape = (): void => openPanelsStore.change({ tapeOpen: false });

export function SheetBar() {
  const { logOpen, tapeOpen, tab } = useStore(openPanelsStore);
  const tabs = useTabs();
  const hasSheets = useIsNarrow();
  const tabPosition = tabs.findIndex(([each]) => each === tab) + 1;
  useDismiss(closeTab, `.sheet-bar > :nth-child(${tabPosition})`, hasSheets && logOpen);
  useDismiss(closeTape, ".sheet-bar > :last-child", hasSheets && tapeOpen);
  return (
    <div className="sheet-bar" role="group" aria-label="Sheets">
      {tabs.map(([each, name]) => {
        const isOpen = logOpen && tab === each;
        return (
          <Button
            key={each}
            aria-expanded={isOpen}
            onClick={() => openPanelsStore.change({ tab: each, logOpen: !isOpen })}
          >
            {name}
          </Button>
        );
      })}
      <Button
        aria-expanded={tapeOpen}
        onClick={() => openPanelsStore.change({ tapeOpen: !tapeOpen })}
      >
        History
      </Button>
    </div>
  );
}
