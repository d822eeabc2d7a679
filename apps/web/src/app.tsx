/** The root component: a grid that holds the top bar, the cluster diagram and the panels. */
import { NetworkButton } from "./panels/network/network-button.tsx";
import { BottomPanels } from "./panels/bottom.tsx";
import { SidePanels } from "./panels/side.tsx";
import { TapePanel } from "./panels/tape/tape.tsx";
import { ErrorBoundary } from "./ui/error-boundary.tsx";
import { FRAMED } from "./state/framed.ts";
import { Help } from "./shell/help.tsx";
import { Notices } from "./ui/notices.tsx";
import { SourceLine } from "./shell/source-line.tsx";
import { TopBar } from "./shell/top-bar.tsx";
import { useTimeline } from "./state/hooks.ts";
import { Stage } from "./stage/stage.tsx";

export function App() {
  const recorded = useTimeline((state) => state.connection.state === "recorded");
  return (
    <div className="page" data-only-shown={FRAMED && recorded ? "" : undefined}>
      <ErrorBoundary>
        <TopBar />
      </ErrorBoundary>
      <main className="stage-area" aria-label="The cluster">
        <SourceLine />
        <ErrorBoundary>
          <Stage />
        </ErrorBoundary>
        <NetworkButton />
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
          <TapePanel />
        </ErrorBoundary>
      </section>
      <Notices />
      <Help />
    </div>
  );
}
