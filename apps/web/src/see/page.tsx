/**
 * The root component of `raftarium see`, which lists a program's runs and shows the selected one at
 * its violation.
 */
import { useEffect } from "react";
import { TapePanel } from "../panels/tape/tape.tsx";
import { ErrorBoundary } from "../ui/error-boundary.tsx";
import { Notices } from "../ui/notices.tsx";
import { Share } from "../shell/share.tsx";
import { ThemeToggle } from "../shell/top-bar.tsx";
import { ui } from "../state/ui.ts";
import { BottomTabs } from "./bottom-tabs.tsx";
import { GettingStarted } from "./getting-started.tsx";
import type { OutputController } from "./output-controller.ts";
import { RunsPanel } from "./runs-panel.tsx";
import { OutputHeadline } from "./headline.tsx";
import { OutputContext, useOutput } from "./context.ts";
import { OutputStage } from "./stage.tsx";
import { TracePanel } from "./trace-panel.tsx";
import "./output.css";

function Caption() {
  const [{ opened, rate }] = useOutput();
  const skipped = opened?.run.skipped ?? [];
  return (
    <p className="output-caption">
      <strong>Your own Raft</strong>, from what it printed
      {rate > 0.7 ? null : ` · played ${Math.round(1 / rate)} times slower`}
      {skipped.map(({ reason, count, firstLine }) => (
        <span key={reason}>
          {" · "}
          {count === 1
            ? `line ${firstLine}`
            : `${count} lines, the first ${firstLine},`} skipped:{" "}
          {reason}
        </span>
      ))}
    </p>
  );
}

function Run() {
  const [{ runs, isReading, problem }] = useOutput();
  if (runs.length === 0 && !isReading && problem === null) return <GettingStarted />;
  return (
    <>
      <RunsPanel />
      <main className="stage-area" aria-label="The nodes">
        <Caption />
        <ErrorBoundary>
          <OutputStage />
        </ErrorBoundary>
      </main>
      <aside className="side">
        <ErrorBoundary>
          <TracePanel />
        </ErrorBoundary>
      </aside>
      <section className="below" aria-label="Time and logs">
        <ErrorBoundary>
          <BottomTabs />
        </ErrorBoundary>
      </section>
      <section className="tape-area" aria-label="History">
        <ErrorBoundary>
          <TapePanel />
        </ErrorBoundary>
      </section>
    </>
  );
}

export function OutputPage({ output }: { readonly output: OutputController }) {
  useEffect(() => () => ui.change({ selectedNodeId: null }), []);
  return (
    <OutputContext value={output}>
      <div className="page output">
        <header className="top">
          <h1 className="wordmark">Raftarium</h1>
          <OutputHeadline />
          <div className="controls">
            <Share />
            <ThemeToggle />
          </div>
        </header>
        <Run />
        <Notices />
      </div>
    </OutputContext>
  );
}
