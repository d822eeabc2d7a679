/** The root component: a grid that holds the bars, the cluster diagram and the panels. */
import { BottomPanels } from "./panels/bottom.tsx";
import { useBriefFirstScreen } from "./panels/first-screen.ts";
import { SidePanels } from "./panels/side.tsx";
import { TimelineBar } from "./panels/tape/tape.tsx";
import { ErrorBoundary } from "./ui/error-boundary.tsx";
import { IS_IN_IFRAME } from "./state/framed.ts";
import { lazyComponent } from "./ui/lazy-component.tsx";
import { Notices } from "./ui/notices.tsx";
import { StatusBar } from "./shell/status-bar.tsx";
import { Toolbar } from "./shell/toolbar.tsx";
import { TopBar } from "./shell/top-bar.tsx";
import { useSelector, useTimeline } from "./state/hooks.ts";
import { uiStore } from "./state/ui.ts";
import { Stage } from "./stage/stage.tsx";

const Help = lazyComponent(() => import("./shell/help.tsx"));

export function App() {
  const helpOpen = useSelector(uiStore, (state) => state.helpOpen);
  const recorded = useTimeline((state) => state.connection.state === "recorded");
  const isBrief = useBriefFirstScreen();
  return (
    <div
      className="page"
      data-brief={isBrief ? "" : undefined}
      data-only-shown={IS_IN_IFRAME && recorded ? "" : undefined}
    >
      <ErrorBoundary>
        <TopBar />
        <Toolbar />
      </ErrorBoundary>
      <main className="stage-area" aria-label="The cluster">
        <ErrorBoundary>
          <Stage />
        </ErrorBoundary>
      </main>
      <aside className="side" aria-label="Client and details">
        <ErrorBoundary>
          <SidePanels />
        </ErrorBoundary>
      </aside>
      <section className="log-area" aria-label="Logs">
        <ErrorBoundary>
          <BottomPanels />
        </ErrorBoundary>
      </section>
      <section className="tape-area" aria-label="History">
        <ErrorBoundary>
          <TimelineBar />
        </ErrorBoundary>
      </section>
      <ErrorBoundary>
        <StatusBar />
      </ErrorBoundary>
      <Notices />
      {helpOpen ? <Help /> : null}
    </div>
  );
}
