/**
 * The status bar, which names the data source (real processes, a recording or a simulation), the
 * quorum and the result of the safety checks.
 */
import { leaderOf, mostUpToDateNode, type ClusterView } from "@raftarium/observer";
import { commonLinkFault } from "@raftarium/scene";
import { useServices, useStore, useTimeline } from "../state/hooks.ts";
import { parseSeededRun } from "../sources/seeded-run.ts";
import type { CopyOrigin, Simulation } from "../sources/simulation.ts";
import { Button } from "../ui/button.tsx";
import { GlossaryText } from "../ui/glossary-text.tsx";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { InvariantStatus } from "./invariant-status.tsx";
import { LiveSourceLabel } from "./live-source-label.tsx";

const FindingsStatus = lazyComponent(() => import("../panels/findings/findings-status.tsx"));

function Simulated({ simulation }: { readonly simulation: Simulation }) {
  const { seed, isLoading, isOfAnotherVersion, missingRule } = useStore(simulation.state);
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

const majorityOf = ({ length }: readonly number[]) => `${Math.floor(length / 2) + 1} of ${length}`;

/** Formats the quorum, such as "Quorum: 3 of 5". Joint consensus needs two majorities. */
function formatQuorum(view: ClusterView): string {
  const configuration = (leaderOf(view) ?? mostUpToDateNode(view))?.configuration;
  if (configuration === undefined || configuration.voters.length === 0) return "";
  const { voters, votersOutgoing, learners } = configuration;
  const joint = votersOutgoing.length === 0 ? "" : `${majorityOf(votersOutgoing)} and `;
  const others = learners.length === 1 ? ", 1 learner" : `, ${learners.length} learners`;
  return `Quorum: ${joint}${majorityOf(voters)}${learners.length === 0 ? "" : others}`;
}

export function StatusBar() {
  const quorum = useTimeline(({ view }) => formatQuorum(view));
  // The cluster drawing omits the label of a fault that all links have.
  const linkFault = useTimeline(({ view }) => commonLinkFault(view));
  const { timeline } = useServices();
  const hasFindings = useTimeline(() => timeline.recording().view().findings !== undefined);
  return (
    <footer className="status-bar">
      <span>
        <SourceLabel />
      </span>
      {linkFault === "" ? null : <strong>All links: {linkFault}</strong>}
      {quorum === "" ? null : (
        <span>
          <GlossaryText>{quorum}</GlossaryText>
        </span>
      )}
      {hasFindings ? <FindingsStatus /> : null}
      <InvariantStatus />
    </footer>
  );
}
