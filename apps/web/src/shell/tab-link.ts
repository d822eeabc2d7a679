/** Puts the selected tab and the settings of its simulated curves into a link, and restores them. */
import { experimentStore, startExperiments } from "../panels/outages/experiment.ts";
import { compress, decompress } from "../sources/simulation-url.ts";
import { TABS, openPanelsStore } from "../state/open-panels.ts";
import type { ObservationSource } from "../state/source.ts";
import { showNotice } from "../state/ui.ts";

export async function addTabToLink(address: string): Promise<string> {
  const { tab } = openPanelsStore.get();
  const url = new URL(address);
  // The address may be that of a page which a link with another tab has opened.
  for (const name of ["tab", "curves"]) url.searchParams.delete(name);
  if (tab !== "log") url.searchParams.set("tab", tab);
  const experiments = experimentStore.get().curves.map(({ experiment }) => experiment);
  if (tab === "outages" && experiments.length > 0)
    url.searchParams.set("curves", await compress(JSON.stringify(experiments.toReversed())));
  return url.href;
}

export async function followTabLink(
  parameters: URLSearchParams,
  source: ObservationSource,
): Promise<void> {
  const [name, curves] = [parameters.get("tab"), parameters.get("curves")];
  const names = TABS.map(([each]) => each);
  const tab = names.find((each) => each === name);
  if (tab === undefined)
    return showNotice(
      `The link's tab is ignored: expected one of ${names.join(", ")}, got ${name}.`,
    );
  openPanelsStore.change({ tab, logOpen: true, isBrief: false });
  if (curves === null) return;
  const { readExperiments } = await import("@raftarium/faults/read-experiments");
  const experiments = await decompress(curves)
    .then((json) => readExperiments(JSON.parse(json)))
    .catch(() => null);
  if (experiments === null)
    showNotice("The link's curves are damaged, or were cut off. Ask for it again.");
  else startExperiments(experiments, source);
}
