/** Saves recordings to files, and opens the file picker. */
import { RECORDING_NAME, recordingFile } from "@raftarium/recording/file";
import type { Timeline } from "../state/timeline.ts";
import { downloadFile } from "./save.ts";

export async function saveRecording(timeline: Timeline): Promise<void> {
  const recording = timeline.recording();
  const parts = await recordingFile(await recording.packed(), recording.startUs());
  downloadFile(parts, "application/gzip", RECORDING_NAME);
}

/** Opens the file picker. Returns no files if the user cancels. */
export async function chooseFiles(): Promise<readonly File[]> {
  const input = document.createElement("input");
  input.type = "file";
  input.multiple = true;
  input.hidden = true;
  // Safari may discard a detached input before it reports the selection.
  document.body.append(input);
  const chosen = new Promise<readonly File[]>((resolve) => {
    input.addEventListener("change", () => resolve([...(input.files ?? [])]));
    input.addEventListener("cancel", () => resolve([]));
  });
  input.click();
  const files = await chosen;
  input.remove();
  return files;
}
