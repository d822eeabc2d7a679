/** Says that the nodes run older code than the sources under `pnpm dev`, and offers to start over. */
import { EDITED } from "@raftarium/observer";
import { useEffect } from "react";
import { IS_CORE_EDITED } from "../base/edited-core.ts";
import { createLiveSource } from "../sources/live.ts";
import { editsStore } from "../state/edits.ts";
import { useServices, useStore, useTimeline } from "../state/hooks.ts";
import { dismissNotice, showNotice, uiStore } from "../state/ui.ts";
import { startProcessesOver } from "./start-over.ts";
import { useCanStartOver } from "./use-can-start-over.ts";

export default function EditNotice(): null {
  const { timeline, source, open } = useServices();
  const { commands } = source;
  const { staleNodeIds, error } = useStore(editsStore);
  const canStartOver = useCanStartOver();
  const subject = useTimeline(() => {
    const { nodes } = timeline.recording().view();
    const { length } = nodes.filter(({ nodeId }) => staleNodeIds.includes(nodeId));
    if (length === 0) return null;
    return length === nodes.length ? "The nodes" : "Some nodes";
  });
  const isUndone = useTimeline(
    () =>
      !IS_CORE_EDITED &&
      timeline
        .recording()
        .view()
        .nodes.some(({ bug }) => bug === EDITED),
  );
  // The nodes run the core for this page, so an edit of the core need not reload it.
  const offersEdits = canStartOver && commands.startOver !== undefined;
  useEffect(() => {
    import.meta.hot?.send("raftarium:offers-edits", offersEdits);
    return () => import.meta.hot?.send("raftarium:offers-edits", false);
  }, [offersEdits]);
  useEffect(() => {
    // A simulation already runs the edit, and Vite's overlay shows a compile error.
    if (subject === null || commands.startOver === undefined || error !== null) return;
    // A reload from the development server would take as long as the start of the nodes.
    const reopen = (): void => {
      history.replaceState(null, "", location.pathname);
      open(createLiveSource(new URLSearchParams()));
    };
    const run = (): void => void startProcessesOver(commands, timeline.recording().view(), reopen);
    const advice = isUndone ? " Restart them." : " Restart them to run your edit.";
    const text = `${subject} run older code.${canStartOver ? "" : advice}`;
    const label = isUndone ? "Start over" : "Start over with your edit";
    const dismiss = (): void => {
      for (const notice of uiStore.get().notices)
        if (notice.text === text) dismissNotice(notice.id);
    };
    showNotice(text, canStartOver ? { label, run } : { label: "OK", run: dismiss });
    return dismiss;
  }, [subject, isUndone, error, canStartOver, commands, timeline, open]);
  return null;
}
