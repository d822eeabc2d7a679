/** The tabbed area below the stage, with the log table, the store table and the time diagram. */
import { lazily } from "../../ui/lazily.tsx";
import { Tabs } from "../../ui/tabs.tsx";
import { useStore } from "../../state/use.ts";
import { LogGrid } from "./log-table.tsx";
import { LOG_TABS, sheets } from "../sheets.ts";
import { StoreGrid } from "../store/store-table.tsx";

const PANELS = {
  log: LogGrid,
  store: StoreGrid,
  time: lazily(() => import("../time/time-panel.tsx")),
};

export function LogPanel() {
  const { tab } = useStore(sheets);
  const Shown = PANELS[tab];
  return (
    <Tabs
      label="Logs, stores or time"
      tabs={LOG_TABS}
      shown={tab}
      onShow={(next) => sheets.change({ tab: next })}
    >
      <Shown />
    </Tabs>
  );
}
