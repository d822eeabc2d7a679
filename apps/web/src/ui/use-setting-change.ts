/**
 * Applies changes of settings one after another. An action replaces all faults of a link, or all
 * timeouts, so one that is derived from an outdated view would undo the previous change.
 */
import { NO_LINK_FAULT, type ClusterAction, type LinkView } from "@raftarium/faults";
import { linkKey, timingOf, type ClusterView } from "@raftarium/observer";
import { wait } from "../base/wait.ts";
import { combineResults } from "../commands/types.ts";
import { isJsonEqual, useCommands, useServices } from "../state/hooks.ts";
import { showError, showNotice } from "../state/ui.ts";

type SettingChange = (view: ClusterView) => readonly ClusterAction[];

const POLL_MS = 20;
/** A change may never appear in the view, because another tab can replace it. */
const REPORT_TIMEOUT_MS = 5000;

let lastChange = Promise.resolve();

function hasValues<Fields extends object>(actual: Fields, wanted: Partial<Fields>): boolean {
  return Object.entries(wanted).every(([name, value]) => actual[name as keyof Fields] === value);
}

function isReported(action: ClusterAction, view: ClusterView): boolean {
  const hasLink = ({ source, target, messageKinds: _kinds, ...fault }: LinkView): boolean =>
    hasValues(view.links.get(linkKey(source, target)) ?? NO_LINK_FAULT, fault);
  if (action.kind === "link") return hasLink(action.link);
  if (action.kind === "links") return action.links.every(hasLink);
  if (action.kind === "sites") {
    const { groups = [], roundTripMs = action.roundTripMs } = view.sites ?? {};
    const placed = groups.map(({ nodeIds }) => nodeIds);
    return roundTripMs === action.roundTripMs && isJsonEqual(placed, action.groups);
  }
  return action.kind !== "timing" || hasValues(timingOf(view), action.timing);
}

/** Returns a function that applies a change once the view includes all earlier ones. */
export function useSettingChange(): (change: SettingChange) => void {
  const { timeline, source } = useServices();
  const shownCommands = useCommands();
  const present = (): ClusterView => timeline.recording().view();
  async function apply(change: SettingChange): Promise<void> {
    // An earlier change at a past moment has started a branch, which this one continues.
    const { live, view } = timeline.getState();
    const commands = live && shownCommands.unavailable === null ? source.commands : shownCommands;
    const actions = change(live ? present() : view);
    const results = actions.map((action) => commands.act(action, { keepExtraDelay: true }));
    const { ok, message } = await combineResults(results);
    if (!ok) return showNotice(message);
    const endMs = performance.now() + REPORT_TIMEOUT_MS;
    while (performance.now() < endMs && !actions.every((action) => isReported(action, present())))
      await wait(POLL_MS);
  }
  return (change) => {
    lastChange = lastChange.then(() => apply(change)).catch(showError);
  };
}
