/**
 * The root component of `raftarium see`, which lists a program's runs and shows the selected one at
 * its violation.
 */
import { useEffect, useState } from "react";
import { TimelineBar } from "../panels/history/history-bar.tsx";
import { PageArea } from "../ui/error-boundary.tsx";
import { Notices } from "../ui/notices.tsx";
import { ShareMenu } from "../shell/share.tsx";
import { ThemeToggle } from "./theme-toggle.tsx";
import { clearSelections } from "../state/selections.ts";
import { GettingStarted } from "./getting-started.tsx";
import type { OutputController } from "./output-controller.ts";
import { RunsPanel } from "./runs-panel.tsx";
import { OutputHeadline } from "./headline.tsx";
import { OutputContext, useOutput } from "./context.ts";
import { OutputStage } from "./stage.tsx";
import { TracePanel } from "./trace-panel.tsx";
import "./output.css";
import { LogGrid } from "../panels/log/log-table.tsx";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { Tabs } from "../ui/tabs.tsx";

function Caption() {
  const [{ opened, rate }, output] = useOutput();
  const skipped = opened?.run.skipped ?? [];
  return (
    <p className="output-caption">
      <strong>Your own Raft</strong>, from what it printed
      {rate > 0.7 ? null : ` · played ${Math.round(1 / rate)} times slower`}
      {skipped.map(({ reason, count, firstLine, source }) => {
        const line = output.formatLine(firstLine, source);
        return (
          <span key={reason}>
            {" · "}
            {count === 1 ? `line ${line}` : `${count} lines, the first ${line},`} skipped: {reason}
          </span>
        );
      })}
    </p>
  );
}

function Run() {
  const [{ runs, runId, isReading, problem }] = useOutput();
  // Each run has its own cluster.
  useEffect(() => (runId === null ? undefined : clearSelections), [runId]);
  if (runs.length === 0 && !isReading && problem === null) return <GettingStarted />;
  return (
    <>
      <RunsPanel />
      <PageArea as="main" className="stage-area" label="The nodes">
        <Caption />
        <OutputStage />
      </PageArea>
      <PageArea as="aside" className="side">
        <TracePanel />
      </PageArea>
      <PageArea className="below" label="Time and logs">
        <BottomTabs />
      </PageArea>
      <PageArea className="tape-area" label="History">
        <TimelineBar />
      </PageArea>
    </>
  );
}

export function OutputPage({ output }: { readonly output: OutputController }) {
  return (
    <OutputContext value={output}>
      <div className="page output">
        <header className="top">
          <h1 className="wordmark">Raftarium</h1>
          <OutputHeadline />
          <div className="controls">
            <ShareMenu />
            <ThemeToggle />
          </div>
        </header>
        <Run />
        <Notices />
      </div>
    </OutputContext>
  );
}

const TimePanel = lazyComponent(() => import("../panels/time/time-panel.tsx"));
const TABS = [
  ["time", "Time"],
  ["log", "Log"],
] as const;

/**
 * Renders the tabs below the cluster diagram: the time diagram, and the Raft logs if the program's
 * output reports them.
 */
function BottomTabs() {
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
