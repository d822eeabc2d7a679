/** Shared building blocks of the 'Network and time' panel. */
import type { ClusterAction } from "@raftarium/faults";
import type { ReactNode } from "react";
import { all } from "../../commands/types.ts";
import { TextButton } from "../../ui/button.tsx";
import { report } from "../../ui/notices.tsx";
import { useCommands, useServices, useTimeline } from "../../state/use.ts";
import { undoing, type Part } from "../../commands/healing.ts";

/** Returns a function that applies several actions and reports the first rejection. */
export function useActions(): (actions: readonly ClusterAction[]) => void {
  const commands = useCommands();
  return (actions) => report(all(actions.map((action) => commands.act(action))));
}

interface GroupProps {
  readonly title: string;
  /** The fault categories that the group's 'undo' button resets. */
  readonly parts: readonly Part[];
  readonly children: ReactNode;
}

export function Group({ title, parts, children }: GroupProps) {
  const { timeline } = useServices();
  const act = useActions();
  const changed = useTimeline(({ view }) => parts.some((part) => undoing(part, view).length > 0));
  return (
    <fieldset className="control-group" aria-label={title}>
      {/* This is not a `legend`, because WebKit lays that element out outside the grid. */}
      <strong>{title}</strong>
      {changed ? (
        <TextButton
          className="undo"
          aria-label={`Undo: ${title}`}
          onClick={() => {
            const { view } = timeline.getState();
            act(parts.flatMap((part) => undoing(part, view)));
          }}
        >
          undo
        </TextButton>
      ) : null}
      {children}
    </fieldset>
  );
}
