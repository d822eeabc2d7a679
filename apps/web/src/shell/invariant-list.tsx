/** The popover that lists the checked invariants, or their violations. */
import { INVARIANTS } from "@raftarium/checker";
import type { ViolationView } from "@raftarium/observer";
import { capitalised } from "@raftarium/narration";
import { formatClock } from "../ui/format.ts";
import { Button } from "../ui/button.tsx";
import { seekTo } from "../state/seek.ts";
import { useServices, useTimeline } from "../state/hooks.ts";

/** The safety properties from Figure 3 of the Raft paper. */
const RAFT_SAFETY_PROPERTIES = [
  "election safety",
  "leader append-only",
  "log matching",
  "leader completeness",
  "state-machine safety",
] as const;

function Violation({ violation }: { readonly violation: ViolationView }) {
  const { timeline } = useServices();
  const { invariant, explanation, atUs } = violation;
  const at = formatClock(atUs - timeline.recording().startUs());
  return (
    <li>
      <b className="broken">{invariant}</b>
      <p>{capitalised(explanation)}</p>
      <p className="muted">{INVARIANTS[invariant as keyof typeof INVARIANTS]}</p>
      <Button
        popoverTarget="promises"
        popoverTargetAction="hide"
        onClick={() => seekTo(timeline, atUs)}
      >
        Show the moment, {at}
      </Button>
    </li>
  );
}

export default function InvariantList() {
  const violations = useTimeline(({ view }) => view.violations);
  const isReal = useServices().simulation === null;
  const isLive = useTimeline((state) => state.connection.state !== "recorded");
  if (violations.length > 0) {
    return (
      <>
        <h2>An invariant is violated</h2>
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
      <h2>All Raft invariants hold</h2>
      <p>It is checked with everything that happens here:</p>
      <ul>
        {RAFT_SAFETY_PROPERTIES.map((invariant) => (
          <li key={invariant}>{INVARIANTS[invariant]}</li>
        ))}
        {isReal && isLive ? (
          <li>
            {INVARIANTS.linearizability} <a href="/history.html">See the history</a>
          </li>
        ) : null}
      </ul>
    </>
  );
}
