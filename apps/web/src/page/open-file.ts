/** Opens the files that the user picked, dropped or pasted. */
import { decompressedStream } from "@raftarium/recording/gzip";
import { createRecordedSource, readRecording } from "../sources/recorded.ts";
import type { ObservationSource } from "../state/source.ts";
import { dismissMomentNotices } from "../state/ui.ts";

/** Matches the start of a recording's first line. A program's own log may begin with `nodeId` too. */
const RECORDING_START =
  /^\s*\{"(?:raftarium"|view"|chunks"|nodeId"(?=.*"incarnation":)(?=.*"body":))/;

async function isRecording(file: File): Promise<boolean> {
  try {
    const reader = (await decompressedStream(file)).getReader();
    const { value } = await reader.read();
    await reader.cancel();
    return RECORDING_START.test(new TextDecoder().decode(value));
  } catch {
    // Treat an unreadable file as a recording, so that the recording reader reports the error.
    return true;
  }
}

/**
 * Opens one recording, or the logs of a third-party Raft, detected by content. For other files,
 * rejects with a user-facing message and leaves the UI unchanged.
 */
export async function openFiles(
  files: readonly File[],
  show: (source: ObservationSource) => void,
): Promise<void> {
  const open = (source: ObservationSource): void => {
    // The errors about earlier files would seem to be about these.
    dismissMomentNotices();
    show(source);
  };
  const recording = files[(await Promise.all(files.map(isRecording))).indexOf(true)];
  if (recording === undefined) {
    const { openProgramOutput } = await import("../see/open.ts");
    return await openProgramOutput(files, open);
  }
  const bytes = await recording.arrayBuffer().catch(() => {
    throw new Error(`Cannot open ${recording.name}: expected a readable file. Is it a folder?`);
  });
  if (files.length > 1) {
    throw new Error(
      `Cannot open ${files.length} files together: expected logs, but ${recording.name} is a ` +
        "recording or is damaged. Open it alone.",
    );
  }
  open(createRecordedSource(Promise.resolve(await readRecording(bytes)), new URLSearchParams()));
}
