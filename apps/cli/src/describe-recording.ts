/** Implements `recording FILE`, which prints the events of a recording, oldest first. */
import { TooLongError } from "@raftarium/system/bounded-files";
import { createFold } from "@raftarium/observer";
import { createFeed, spansToText, type FeedLine } from "@raftarium/narration";
import { RecordingError, openRecording, type SavedRecording } from "@raftarium/recording/file";
import { EXIT_CODE, type ExitCode } from "./exit-code.ts";
import type { CommandContext } from "./context.ts";

/**
 * Returns all events except heartbeats. The events of compressed chunks come from their summaries.
 */
function linesOf({ chunks, start, observations }: SavedRecording): readonly FeedLine[] {
  const feed = createFeed(Infinity);
  const folding = createFold(start);
  for (const observation of observations) {
    feed.take(observation, () => folding.glance());
    folding.apply(observation);
  }
  const older = chunks.flatMap(({ summary }) => summary.lines.toReversed());
  return [...older, ...feed.lines().toReversed()].filter(({ tone }) => tone !== "heartbeat");
}

/** Prints the recording in `file` (`-` for standard input). */
export async function describeRecording(context: CommandContext, file: string): Promise<ExitCode> {
  try {
    const bytes = await context.io.readBytes(file);
    const saved = await openRecording(new Uint8Array(bytes));
    const lines = linesOf(saved);
    const startUs = saved.begunUs ?? saved.observations[0]?.timeUs ?? 0;
    for (const { atUs, words, count, nodeIds } of lines) {
      const seconds = Math.max(0, atUs - startUs) / 1_000_000;
      const text = `${spansToText(words)}${count > 1 ? ` × ${count}` : ""}`;
      if (context.options.output === "json") context.json({ seconds, nodeIds, text });
      else context.line(`${seconds.toFixed(1).padStart(8)}  ${text}`);
    }
    return EXIT_CODE.ok;
  } catch (error) {
    const { message } = error as Error;
    context.io.printError(
      error instanceof RecordingError || error instanceof TooLongError
        ? `${file}: ${message}`
        : message,
    );
    return EXIT_CODE.usage;
  }
}
