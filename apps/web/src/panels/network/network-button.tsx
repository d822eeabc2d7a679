/**
 * The button that opens the 'Faults and settings' panel and shows whether any of its settings has been
 * changed.
 */
import { commonLinkFault } from "@raftarium/scene";
import { useStore, useTimeline } from "../../state/hooks.ts";
import { sheets } from "../sheets.ts";
import { resetSettingsActions } from "../../commands/reset-faults.ts";

export function NetworkButton() {
  const { networkOpen } = useStore(sheets);
  const state = useTimeline(({ view }) => {
    const everywhere = commonLinkFault(view);
    if (everywhere !== "") return `each link ${everywhere}`;
    return resetSettingsActions(view).length > 0 ? "changed" : "";
  });
  return (
    <button
      type="button"
      className="network-button"
      aria-expanded={networkOpen}
      onClick={() => sheets.change({ networkOpen: !networkOpen })}
    >
      Faults and settings
      {state === "" ? null : <span> · {state}</span>}
    </button>
  );
}
