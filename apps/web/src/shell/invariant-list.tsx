/** The popover that lists the checked invariants, or their violations. */
import { INVARIANTS } from "@raftarium/checker";
import {
  customMachineOf,
  leaderOf,
  mostUpToDateNode,
  majorityOf,
  type ClusterView,
  type ViolationView,
} from "@raftarium/observer";
import { invariantName, capitalized } from "@raftarium/narration";
import { formatMoment } from "../ui/clock.ts";
import { Button } from "../ui/button.tsx";
import { GlossaryText } from "../ui/glossary-text.tsx";
import { seekTo } from "../state/seek.ts";
import { useServices, useTimeline } from "../state/hooks.ts";
import { describeUnchecked } from "./invariant-coverage.ts";

/** The safety properties from Figure 3 of the Raft paper, with their names and sections. */
const RAFT_SAFETY_PROPERTIES = [
  ["election safety", "Election Safety", "5.2"],
  ["leader append-only", "Leader Append-Only", "5.3"],
  ["log matching", "Log Matching", "5.3"],
  ["leader completeness", "Leader Completeness", "5.4"],
  ["state-machine safety", "State Machine Safety", "5.4.3"],
] as const;

/** How a page checks the responses to clients, which the properties of Figure 3 do not cover. */
const RESPONSE_CHECKS = {
  simulated: {
    label: "partly checked",
    unchecked:
      "Responses are checked only for a stale read at a deposed leader and for a write that ran twice and overwrote a later one. Other violations of linearizability are not checked, and neither is liveness.",
  },
  live: {
    label: "checked on request",
    unchecked: "Linearizability is checked only by Check history, and liveness is not checked.",
  },
  none: {
    label: "not checked",
    unchecked: "Linearizability and liveness are not checked.",
  },
} as const;

function nameOf(invariant: string): string {
  return (
    RAFT_SAFETY_PROPERTIES.find(([id]) => id === invariant)?.[1] ??
    capitalized(invariantName(invariant))
  );
}

function Violation({ violation }: { readonly violation: ViolationView }) {
  const services = useServices();
  const { invariant, explanation, atUs } = violation;
  const at = formatMoment(services, atUs);
  return (
    <li>
      <b className="broken">{nameOf(invariant)}</b>
      <p>{capitalized(explanation)}</p>
      <p className="muted">{INVARIANTS[invariant as keyof typeof INVARIANTS]}</p>
      <Button
        popoverTarget="invariants"
        popoverTargetAction="hide"
        onClick={() => seekTo(services.timeline, atUs)}
      >
        Show the moment, {at}
      </Button>
    </li>
  );
}

const formatMajority = (voters: readonly number[]) => `${majorityOf(voters)} of ${voters.length}`;

/** Formats the quorum, such as "Quorum: 3 of 5". Joint consensus needs two majorities. */
function formatQuorum(view: ClusterView): string {
  const configuration = (leaderOf(view) ?? mostUpToDateNode(view))?.configuration;
  if (configuration === undefined || configuration.voters.length === 0) return "";
  const { voters, votersOutgoing, learners } = configuration;
  const joint = votersOutgoing.length === 0 ? "" : `${formatMajority(votersOutgoing)} and `;
  const others = learners.length === 1 ? ", 1 learner" : `, ${learners.length} learners`;
  return `Quorum: ${joint}${formatMajority(voters)}${learners.length === 0 ? "" : others}`;
}

export default function InvariantList() {
  const violations = useTimeline(({ view }) => view.violations);
  const quorum = useTimeline(({ view }) => formatQuorum(view));
  const unchecked = useTimeline(({ view }) => describeUnchecked(view).join(" "));
  const isComplete = unchecked === "";
  const isReal = useServices().simulation === null;
  // The playground records a history only for the key-value store.
  const isKv = useTimeline(({ view }) => customMachineOf(view) === undefined);
  const isLive = useTimeline((state) => state.connection.state !== "recorded");
  const kind = !isReal ? "simulated" : isLive && isKv ? "live" : "none";
  if (violations.length > 0) {
    return (
      <>
        <h2>A safety check failed</h2>
        <ul>
          {violations.slice(0, 3).map((violation) => (
            <Violation key={`${violation.atUs} ${violation.explanation}`} violation={violation} />
          ))}
        </ul>
      </>
    );
  }
  return (
    <>
      <h2>
        {isComplete ? "All safety checks pass" : "The observed events pass the safety checks"}
      </h2>
      {isComplete ? null : <p>{unchecked}</p>}
      <p>{RESPONSE_CHECKS[kind].unchecked}</p>
      <p className="muted">
        The properties in Figure 3 of the Raft paper are checked at every{" "}
        {isComplete ? "event" : "observed event"}.
      </p>
      <p className="muted">
        <GlossaryText>{quorum}</GlossaryText>
      </p>
      <ul>
        {RAFT_SAFETY_PROPERTIES.map(([invariant, name, section]) => (
          <li key={invariant}>
            <b>{name}</b> <span className="muted">§{section}</span>
            <p>{INVARIANTS[invariant]}</p>
          </li>
        ))}
        <li>
          <b>Linearizability</b> <span className="muted">§8, {RESPONSE_CHECKS[kind].label}</span>
          <p>
            {INVARIANTS.linearizability}{" "}
            {kind === "live" ? (
              <a href="/history.html" target="_blank" rel="noreferrer">
                Check history
              </a>
            ) : null}
          </p>
        </li>
      </ul>
    </>
  );
}
