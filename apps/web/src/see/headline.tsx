/**
 * The headline of the displayed run. A violation is shown in red, and its suspected cause in the
 * normal text color.
 */
import { formatMissingOutput, isUnexplained, mainFinding, type Run } from "@raftarium/see";
import { spansToText } from "@raftarium/narration";
import { RichText } from "../ui/rich-text.tsx";
import { useOutput } from "./context.ts";
import { findingTitle, formatRunTime } from "./format.ts";
import { hasViolation, type OutputController } from "./output-controller.ts";

export function OutputHeadline() {
  const [{ runs, runId, isReading, problem, finding: selected }, output] = useOutput();
  const run = runId === null ? undefined : runs[runId - 1];
  const finding = run === undefined ? null : (selected ?? mainFinding(run));
  const isPass = run?.isChecked === true && run.skipped.length === 0 && !hasViolation(run);
  const note = isPass ? formatMissingOutput(run) : "";
  if (run === undefined || finding === null) {
    return (
      <p className="output-sentence" role="status">
        {problem ?? headlineWithoutFinding(output, runs.length, isReading, run)} {note}
      </p>
    );
  }
  const { kind, atUs, sentence, cause } = finding;
  const isBroken = kind === "promise";
  return (
    <p className={isBroken ? "output-sentence broken" : "output-sentence"} role="status">
      {findingTitle(finding)} at {formatRunTime(atUs - run.firstUs)}:{" "}
      {isBroken ? spansToText(sentence) : <RichText spans={sentence} />} {note}{" "}
      {cause === "" || note !== "" ? null : <i>{cause}</i>}
    </p>
  );
}

function headlineWithoutFinding(
  output: OutputController,
  runCount: number,
  isReading: boolean,
  run?: Run,
): string {
  if (runCount === 0) {
    return isReading ? "Reading what was printed…" : "See your own Raft, in any language.";
  }
  const where = run === undefined || run.name === "" ? "" : ` in ${run.name}`;
  const [skipped] = run?.skipped ?? [];
  if (skipped !== undefined) {
    const wait = run?.outcome === "failed" && run.isLeaderWaiting === true ? ` ${run.ending}` : "";
    const line = output.formatLine(skipped.firstLine, skipped.source);
    return `Inconclusive${where}.${wait} Line ${line}: ${skipped.reason}. ${skipped.advice}`;
  }
  if (run?.isChecked === false && !isReading) {
    return `Inconclusive${where}. No node printed a state event, so nothing was checked.`;
  }
  if (run !== undefined && isUnexplained(run)) {
    const failure = run.isLeaderWaiting === true ? "" : ", and the failure is not explained";
    return `No Raft invariant was violated${where}${failure}. ${run.ending}`;
  }
  if (run?.isOver === true && run.evidence !== "sufficient") {
    return `No Raft invariant was violated${where}, but the result is inconclusive.`;
  }
  return `No Raft invariant was violated${where}${isReading ? " so far" : ""}.`;
}
