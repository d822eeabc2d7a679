/** The root component: a grid that holds the bars, the cluster diagram and the panels. */
import { BottomPanels } from "./panels/bottom.tsx";
import { useBriefFirstScreen } from "./panels/first-screen.ts";
import { SidePanels } from "./panels/side.tsx";
import { TimelineBar } from "./panels/tape/tape.tsx";
import { ErrorBoundary } from "./ui/error-boundary.tsx";
import { openPanelsStore } from "./panels/sheets.ts";
import { directionStore, useDirectedView } from "./state/direction.ts";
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
const EnlargedLog = lazyComponent(() => import("./directed/enlarged-log.tsx"));

export function App() {
  const view = useDirectedView();
  const stage = useSelector(directionStore, (state) => state.stage);
  const isLogEnlarged = useSelector(openPanelsStore, (state) => state.isLogEnlarged);
  const needsThaw = useTimeline((state) => view !== null && state.view.frozen);
  const helpOpen = useSelector(uiStore, (state) => state.helpOpen);
  const recorded = useTimeline((state) => state.connection.state === "recorded");
  const isBrief = useBriefFirstScreen();
  return (
    <div
      className="page"
      // directed.css hides the controls that are not listed. Frozen time can always be resumed.
      data-directed={view?.controls.concat(needsThaw ? ["freeze", "step"] : []).join(" ")}
      data-brief={isBrief ? "" : undefined}
      data-only-shown={IS_IN_IFRAME && recorded ? "" : undefined}
    >
      <ErrorBoundary>
        <TopBar />
        <Toolbar />
      </ErrorBoundary>
      <main className="stage-area" aria-label="The cluster">
        <ErrorBoundary>{stage ?? (isLogEnlarged ? <EnlargedLog /> : <Stage />)}</ErrorBoundary>
      </main>
      <aside className="side" aria-label="Client and details">
        <ErrorBoundary>
          <SidePanels />
        </ErrorBoundary>
      </aside>
      {view !== null ? null : (
        <>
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
        </>
      )}
      <Notices />
      {helpOpen ? <Help /> : null}
    </div>
  );
}
