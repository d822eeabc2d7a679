/** Shared building blocks of the 'Faults and settings' panel. */
import type { ClusterAction } from "@raftarium/faults";
import type { ReactNode } from "react";
import { combineResults } from "../../commands/types.ts";
import { TextButton } from "../../ui/button.tsx";
import { reportResult } from "../../ui/notices.tsx";
import { useSettingChange } from "../../ui/use-setting-change.ts";
import { useCommands, useTimeline } from "../../state/hooks.ts";
import { resetActions, type FaultCategory } from "../../commands/reset-faults.ts";

/** Returns a function that applies several actions and reports the first rejection. */
export function useActions(): (actions: readonly ClusterAction[]) => void {
  const commands = useCommands();
  return (actions) => reportResult(combineResults(actions.map((action) => commands.act(action))));
}

interface GroupProps {
  readonly title: string;
  /** The fault categories that the group's 'undo' button resets. */
  readonly categories: readonly FaultCategory[];
  readonly children: ReactNode;
}

export function SettingsGroup({ title, categories, children }: GroupProps) {
  const change = useSettingChange();
  const changed = useTimeline(({ view }) =>
    categories.some((category) => resetActions(category, view).length > 0),
  );
  return (
    <fieldset className="control-group" aria-label={title}>
      {/* This is not a `legend`, because WebKit lays that element out outside the grid. */}
      <strong>{title}</strong>
      {changed ? (
        <TextButton
          className="undo"
          aria-label={`Undo: ${title}`}
          onClick={() =>
            change((view) => categories.flatMap((category) => resetActions(category, view)))
          }
        >
          undo
        </TextButton>
      ) : null}
      {children}
    </fieldset>
  );
}
