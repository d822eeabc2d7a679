/**
 * Repeats a fault at each node that serves a watch, because a careful watch at one node would hide
 * a careless one at another. Only the first node decides the exit code, on which pipelines rely.
 */
import { ScenarioRun, type DrillState, type ScenarioScript } from "./run.ts";
import type { ScenarioResult } from "./scenario.ts";

const watchedNodeIds = ({ models }: ScenarioRun): readonly number[] =>
  models.flatMap(({ watches }) => watches.nodeIds());

/** Injects a fault at `firstId`, and schedules it for the other nodes that serve a watch now. */
export function visitWatchedNodes(
  run: ScenarioRun,
  firstId: number,
  visit: (run: ScenarioRun, nodeId: number) => Promise<void>,
): Promise<void> {
  for (const nodeId of watchedNodeIds(run).filter((each) => each !== firstId)) {
    run.visits.set(nodeId, async (next) => {
      if (watchedNodeIds(next).includes(nodeId)) await visit(next, nodeId);
    });
  }
  return visit(run, firstId);
}

/** Runs a scenario, and then the visits that it has scheduled, for as long as the program works. */
export async function runScenario(
  state: DrillState,
  script: ScenarioScript,
): Promise<ScenarioResult> {
  const run = new ScenarioRun(state, script.title);
  let result = await run.execute(script);
  for (const [nodeId, play] of run.visits) {
    if (result.needsRestart || result.status === "not-exercised") break;
    // The copy keeps a visit's findings from shortening or skipping later scenarios.
    const copy = { ...state, known: new Set(state.known) };
    const visit = await new ScenarioRun(copy, script.title).execute({ ...script, play });
    result = addVisit(result, visit, nodeId);
  }
  return result;
}

function addVisit(result: ScenarioResult, visit: ScenarioResult, nodeId: number): ScenarioResult {
  const isUntested = visit.status === "inconclusive" || visit.status === "not-exercised";
  const remark = isUntested ? `node ${nodeId} was not tested: ${visit.reason}` : visit.reason;
  const remarks = result.reason.includes(remark) ? [result.reason] : [result.reason, remark];
  const outagesMs = [result.outageMs, visit.outageMs].filter((ms) => ms !== null);
  return {
    ...result,
    status: isUntested || visit.status === "ok" ? result.status : visit.status,
    reason: remarks.filter(Boolean).join("; "),
    outageMs: outagesMs.length === 0 || visit.status === "fail" ? null : Math.max(...outagesMs),
    findings: [...result.findings, ...visit.findings.map((each) => ({ ...each, allowed: true }))],
    needsRestart: visit.needsRestart,
    durationMs: result.durationMs + visit.durationMs,
  };
}
