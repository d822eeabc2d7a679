/** The parts that the panel is made of. */
import type { ClusterAction } from "@raftarium/faults";
import type { ReactNode } from "react";
import { all } from "../../commands/types.ts";
import { TextButton } from "../../ui/button.tsx";
import { report } from "../../ui/notices.tsx";
import { useCommands, useServices, useTimeline } from "../../state/use.ts";
import { undoing, type Part } from "../../commands/healing.ts";

/** Does all of these, and says what was refused. */
export function useActions(): (actions: readonly ClusterAction[]) => void {
  const commands = useCommands();
  return (actions) => report(all(actions.map((action) => commands.act(action))));
}

interface GroupProps {
  readonly title: string;
  /** What 'undo' undoes; null: nothing. */
  readonly parts: readonly Part[];
  readonly children: ReactNode;
}

export function Group({ title, parts, children }: GroupProps) {
  const { timeline } = useServices();
  const act = useActions();
  const changed = useTimeline(({ view }) => parts.some((part) => undoing(part, view).length > 0));
  return (
    <fieldset className="control-group" aria-label={title}>
      {/* No legend: WebKit lays it out outside of the grid. */}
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
