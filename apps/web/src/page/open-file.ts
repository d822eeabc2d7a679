/** Opens a file that the user picked, dropped or pasted. */
import { decompressedStream } from "@raftarium/recording/gzip";
import { createRecordedSource, readRecording } from "../sources/recorded.ts";
import type { ObservationSource } from "../state/source.ts";

/** Matches the start of a recording's first line. */
const RECORDING_START = /^\s*\{"(raftarium|view|nodeId|chunks)"/;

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
 * Opens a recording or third-party Raft output, detected by content. For any other file, rejects
 * with a user-facing message and leaves the UI unchanged.
 */
export async function openFile(
  file: File,
  open: (source: ObservationSource) => void,
): Promise<void> {
  if (!(await isRecording(file))) {
    const { openProgramOutput } = await import("../see/open.ts");
    return await openProgramOutput(file, file.name, open);
  }
  const saved = await readRecording(await file.arrayBuffer());
  open(createRecordedSource(Promise.resolve(saved), new URLSearchParams()));
}
