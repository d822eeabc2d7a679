/** Warns that a lesson or a challenge runs the user's edit, for which its text was not written. */
import { hasEditedNode } from "@raftarium/observer";
import { IS_CORE_EDITED } from "../base/edited-core.ts";
import { useServices, useTimeline } from "../state/hooks.ts";

export function EditedCodeNote({ subject }: { readonly subject: string }) {
  const isReal = useServices().simulation === null;
  // A simulated node that lacks a rule reports only that, although it runs the edit too.
  const isEdited = useTimeline(({ view }) => (isReal ? hasEditedNode(view) : IS_CORE_EDITED));
  if (!isEdited) return null;
  return (
    <p className="edited-code-note">
      <b>This {subject} runs your edited code</b>, so it may stall or differ from its text.
    </p>
  );
}
