/** A hook that loads the entries that the user has scrolled back to. */
import type { ClusterView } from "@raftarium/observer";
import { useEffect, useState } from "react";
import { useServices } from "../../state/hooks.ts";
import type { UiRecording } from "../../state/recording.ts";
import { viewAt } from "../../state/seek.ts";
import { showError } from "../../state/ui.ts";
import type { EntryArchive, withEarlierEntries } from "./earlier-entries.ts";
import type { VisibleRange } from "./log-row.tsx";

/** A search waits this long, so that none starts for the ranges that the user scrolls past. */
const SETTLE_MS = 40;

/** Each branch of a simulation has its own recording, and its own entries. */
const archives = new WeakMap<UiRecording, EntryArchive>();

function archiveOf(recording: UiRecording): EntryArchive {
  if (!archives.has(recording)) archives.set(recording, new Map());
  return archives.get(recording)!;
}

/** Returns `view`, with the entries in `range` added once they have been found. */
export function useEarlierEntries(view: ClusterView, range: VisibleRange): ClusterView {
  const { timeline } = useServices();
  const recording = timeline.recording();
  const archive = archiveOf(recording);
  const [loaded, setLoaded] = useState<{ readonly add: typeof withEarlierEntries } | null>(null);
  const isMissing = view.nodes.some(({ entries, firstIndex, lastIndex }) => {
    const unseenTo = (entries[0]?.index ?? lastIndex + 1) - 1;
    return Math.max(range.from, firstIndex) <= Math.min(range.to, unseenTo);
  });
  useEffect(() => {
    if (!isMissing) return undefined;
    const load = async (): Promise<void> => {
      const { fillArchive, withEarlierEntries: add } = await import("./earlier-entries.ts");
      const history = {
        fromUs: recording.firstUs(),
        toUs: recording.lastUs(),
        viewAt: (timeUs: number) => viewAt(timeline, timeUs),
      };
      await fillArchive(archive, history, range);
      setLoaded({ add });
    };
    const timer = setTimeout(() => void load().catch(showError), SETTLE_MS);
    return () => clearTimeout(timer);
  }, [isMissing, range, archive, recording, timeline]);
  return isMissing && loaded !== null ? loaded.add(view, archive, range) : view;
}
