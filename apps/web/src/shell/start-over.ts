/** Replaces the page's cluster with an empty one, after a confirmation. */
import type { ClusterCommands } from "../commands/types.ts";
import { encodeRunUrl } from "../sources/simulation-url.ts";
import type { Simulation } from "../state/simulation.ts";
import { showNotice } from "../state/ui.ts";

const QUESTION = "Start over with an empty cluster? All keys, logs, faults and settings are reset.";

/** Loads the page again afterward, which also ends its requests, its session and the autopilot. */
export async function startProcessesOver({ startOver }: ClusterCommands): Promise<void> {
  if (startOver === undefined) return;
  if (!confirm(`${QUESTION} With --data-dir, the old data is kept in a folder there.`)) return;
  showNotice("Starting over…");
  const { ok, message } = await startOver();
  if (ok) location.replace(location.pathname);
  else showNotice(message);
}

/** Opens the same seed and options, without the actions and the initial logs. */
export async function startSimulationOver(simulation: Simulation): Promise<void> {
  if (!confirm(QUESTION)) return;
  const { logs: _logs, ...run } = (await simulation.moment(null)).run;
  const empty = { run: { ...run, actions: [] }, atUs: null, traceHash: null };
  const url = await encodeRunUrl(empty, location.href);
  if (url !== null) location.assign(url);
}
