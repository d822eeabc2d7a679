/** On narrow screens, this bar's buttons open panels as bottom sheets over the cluster diagram. */
import { Button } from "../ui/button.tsx";
import { useStore } from "../state/hooks.ts";
import { openPanelsStore, useTabs } from "../state/open-panels.ts";

export function SheetBar() {
  const { logOpen, tapeOpen, tab } = useStore(openPanelsStore);
  const tabs = useTabs();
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
