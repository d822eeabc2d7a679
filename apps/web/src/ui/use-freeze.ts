/** Freezes and unfreezes time for the controls that do so. */
import { directionStore } from "../state/direction.ts";
import { useCommands, useSelector, useTimeline } from "../state/hooks.ts";
import { reportResult } from "./notices.tsx";

/** A lesson's fast-forward keeps the cluster frozen, but looks like running time to the user. */
export function useFreeze(): { readonly isFrozen: boolean; readonly toggle: () => void } {
  const commands = useCommands();
  const isFrozen = useTimeline(({ view }) => view.frozen);
  const isLive = useTimeline(({ live }) => live);
  const fastForward = useSelector(directionStore, (state) => state.fastForward);
  if (fastForward !== null && isLive)
    return { isFrozen: !fastForward.isRunning, toggle: fastForward.toggle };
  return { isFrozen, toggle: () => reportResult(isFrozen ? commands.thaw() : commands.freeze()) };
}
