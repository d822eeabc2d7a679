/**
 * Builds the complete story of a recording. A summary has only the text of some lines, so the chunks
 * in which something happened are read again, one at a time.
 */
import { Story } from "@raftarium/narration";
import { EMPTY_VIEW, createFold, type Chunk, type ClusterView } from "@raftarium/observer";
import { decompressChunk } from "./chunk.ts";
import type { Recording } from "./recording.ts";
import type { StoredChunk } from "./stored-chunk.ts";

function isQuiet(stored: StoredChunk | undefined): boolean {
  if (stored === undefined) return true;
  if (stored.packed === null) return false;
  const { story, lines } = stored.packed.summary;
  return story?.isQuiet ?? lines.every(({ tone }) => tone === "heartbeat");
}

function takeChunk(story: Story, { keyframe, observations }: Chunk): ClusterView {
  const fold = createFold(keyframe);
  const glance = (): ClusterView => fold.glance();
  for (const observation of observations) {
    story.take(observation, glance);
    fold.apply(observation);
  }
  return fold.snapshot();
}

/**
 * @param pause is awaited after each chunk that was read, and may reject to stop the work.
 * @param onComplete gets the story before the recording can grow again.
 */
export async function retell(
  recording: Pick<Recording, "between">,
  pause: () => Promise<void>,
  onComplete: (story: Story) => void,
): Promise<void> {
  const story = new Story();
  let view = EMPTY_VIEW;
  for (let doneCount = -1; ;) {
    const all = recording.between(0, Infinity);
    const at = all.findIndex(({ fromCount }) => fromCount > doneCount);
    const { chunk, packed, fromCount } = all[at]!;
    doneCount = fromCount;
    const requests = packed?.summary.story?.requests;
    // A line may begin in the chunk before its own, or end in the one after it.
    if ([all[at - 1], all[at], all[at + 1]].every(isQuiet) && !story.isUnfinished(view)) {
      story.passOver(requests);
      continue;
    }
    view = takeChunk(story, chunk ?? (await decompressChunk(packed!)));
    if (packed?.summary.thinnedTimes !== undefined) story.passOver(requests);
    if (at === all.length - 1) return onComplete(story);
    await pause();
  }
}
