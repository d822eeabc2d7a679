/**
 * Lists all runs in the output. Each run's own test result is shown separately from the checker's
 * findings.
 */
import { endingLabelOf, isUnexplained, mainFinding, type Run } from "@raftarium/see";
import { useState } from "react";
import { invariantName } from "@raftarium/narration";
import { TextButton } from "../ui/button.tsx";
import { useOutput } from "./context.ts";
import { countRunsByOutcome, formatRunTime } from "./format.ts";

/**
 * If there are more runs than this, runs without a finding or a failure are hidden until the user
 * asks for them.
 */
const ALL_MAX = 40;
const SHOWN_MAX = 1000;
const OUTCOMES = { passed: "pass", failed: "fail" } as const;

function RunLine({ run }: { readonly run: Run }) {
  const [{ runId }, output] = useOutput();
  const finding = mainFinding(run);
  const at = finding === null ? 0 : finding.atUs - run.firstUs;
  return (
    <li>
      <button
        type="button"
        aria-current={run.id === runId ? "true" : undefined}
        onClick={() => output.choose(run.id)}
      >
        <span className="run-name" title={run.name}>
          {run.name === "" ? `Run ${run.id}` : run.name}
        </span>{" "}
        <span className="run-outcome" data-outcome={run.outcome}>
          {run.outcome === null ? "" : OUTCOMES[run.outcome]}
        </span>
        {finding === null && run.skipped.length > 0 ? (
          <span className="run-finding">inconclusive</span>
        ) : null}
        {isUnexplained(run) ? <span className="run-finding">{endingLabelOf(run)}</span> : null}
        {finding === null ? null : (
          <span className={finding.kind === "promise" ? "run-finding broken" : "run-finding"}>
            {invariantName(finding.name)}, {formatRunTime(at)}
          </span>
        )}
      </button>
    </li>
  );
}

export function RunsPanel() {
  const [{ runs, runId, isReading }, output] = useOutput();
  const [all, setAll] = useState(false);
  const { passed, failed, broken } = countRunsByOutcome(runs);
  const notable = runs.filter(
    (run) =>
      run.id === runId || run.findings.length + run.skipped.length > 0 || run.outcome === "failed",
  );
  const isShort = all || runs.length <= ALL_MAX;
  const shown = (isShort ? runs : notable).slice(0, SHOWN_MAX);
  const outcomes = [passed > 0 ? `${passed} pass` : "", failed > 0 ? `${failed} fail` : ""].filter(
    (text) => text !== "",
  );
  return (
    <nav className="runs scrolls" aria-labelledby="runs-title">
      <h2 id="runs-title" className="panel-title">
        Runs <span>{runs.length}</span>
      </h2>
      {output.name === "" ? null : (
        <p className="runs-file" translate="no">
          {output.name}
        </p>
      )}
      <p className="muted">{outcomes.join(", ")}</p>
      {broken === 0 ? null : (
        <p className="broken">
          {broken === 1 ? "1 violates an invariant" : `${broken} violate an invariant`}
        </p>
      )}
      {isReading ? <p className="muted">more is being read…</p> : null}
      <ol>
        {shown.map((run) => (
          <RunLine key={run.id} run={run} />
        ))}
      </ol>
      {isShort || shown.length === runs.length ? null : (
        <TextButton onClick={() => setAll(true)}>
          Show {runs.length - shown.length} more without findings
        </TextButton>
      )}
    </nav>
  );
}
