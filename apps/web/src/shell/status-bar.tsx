/**
 * The status bar, which names the data source (real processes, a recording or a simulation) and the
 * result of the safety checks. It also offers "Connect your program".
 */
import { commonLinkFault } from "@raftarium/scene";
import { openPanelsStore } from "../state/open-panels.ts";
import { useServices, useStore, useTimeline } from "../state/hooks.ts";
import { parseSeededRun } from "../sources/seeded-run-url.ts";
import type { CopyOrigin, Simulation } from "../state/simulation.ts";
import { Button } from "../ui/button.tsx";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { InvariantStatus } from "./invariant-status.tsx";

const LiveSourceLabel = lazyComponent(() => import("./live-source-label.tsx"));

const FindingsStatus = lazyComponent(() => import("../panels/findings/findings-status.tsx"));

function Simulated({ simulation }: { readonly simulation: Simulation }) {
  const { seed, isLoading, isOfAnotherVersion, missingRule } = useStore(simulation.state);
  const isLost = useTimeline(({ connection }) => connection.state === "lost");
  if (isLost && isLoading) return <strong>No simulation is running</strong>;
  return (
    <>
      <strong>Simulated{missingRule === null ? "" : " with a missing rule"}</strong>, seed {seed}
      {isLoading ? ", loading…" : null}
      {isOfAnotherVersion ? ", from another version: it may differ" : null}
    </>
  );
}

/** Labels a simulated copy of the live cluster, which otherwise looks identical to it. */
function Copied({ origin }: { readonly origin: CopyOrigin }) {
  const { open } = useServices();
  const time = new Date(origin.atMs).toLocaleTimeString("en-GB");
  return (
    <>
      <strong>Simulated from your cluster at {time}</strong>{" "}
      <Button className="primary" onClick={() => open(origin.live)}>
        Back to the real cluster
      </Button>
    </>
  );
}

const seededRun = parseSeededRun(new URLSearchParams(location.search));

function SourceLabel() {
  const { simulation } = useServices();
  const recorded = useTimeline((state) => state.connection.state === "recorded");
  if (simulation?.origin != null) return <Copied origin={simulation.origin} />;
  if (simulation !== null) return <Simulated simulation={simulation} />;
  if (!recorded) return <LiveSourceLabel />;
  if (seededRun === null) return <strong>Recorded</strong>;
  return (
    <>
      <strong>Simulated under fault injection</strong>, seed {seededRun.seed}, {seededRun.seconds} s
    </>
  );
}

function ConnectButton() {
  const { connectOpen, findingsOpen } = useStore(openPanelsStore);
  const isShown = connectOpen && !findingsOpen;
  return (
    <button
      type="button"
      id="connect-button"
      className="status-button"
      aria-expanded={isShown}
      onClick={() => openPanelsStore.change({ connectOpen: !isShown, findingsOpen: false })}
    >
      Connect your program
    </button>
  );
}

export function StatusBar() {
  // The cluster drawing omits the label of a fault that the links share.
  const linkFault = useTimeline(({ view }) => commonLinkFault(view));
  const { timeline } = useServices();
  const hasFindings = useTimeline(() => timeline.recording().view().findings !== undefined);
  return (
    <footer className="status-bar">
      {linkFault === "" ? null : <strong>{linkFault}</strong>}
      <p>
        <ConnectButton />
      </p>
      <span>
        <SourceLabel />
      </span>
      {hasFindings ? <FindingsStatus /> : null}
      <InvariantStatus />
    </footer>
  );
}
