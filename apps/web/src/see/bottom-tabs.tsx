/**
 * The tabs below the stage in `raftarium see`: the time diagram, and the logs if the output reports
 * them.
 */
import { useState } from "react";
import { LogGrid } from "../panels/log/log-table.tsx";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { Tabs } from "../ui/tabs.tsx";
import { useOutput } from "./context.ts";

const TimePanel = lazyComponent(() => import("../panels/time/time-panel.tsx"));
const TABS = [
  ["time", "Time"],
  ["log", "Log"],
] as const;

export function BottomTabs() {
  const [{ opened }] = useOutput();
  const [tab, setTab] = useState<(typeof TABS)[number][0]>("time");
  return (
    <Tabs label="Time or logs" tabs={TABS} shown={tab} onShow={setTab}>
      {opened === null ? null : tab === "time" ? (
        <TimePanel key={opened.run.id} />
      ) : opened.run.known.logs ? (
        <LogGrid key={opened.run.id} />
      ) : (
        <p className="empty">What was printed is about elections only: the logs are unknown.</p>
      )}
    </Tabs>
  );
}
