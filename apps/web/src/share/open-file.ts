/** Files that people give to the page. */
import { unpacked } from "@raftarium/recording/gzip";
import { createRecordedSource, readRecording } from "../sources/recorded.ts";
import type { Source } from "../sources/source.ts";

/** As the first line of a recording begins. */
const RECORDED = /^\s*\{"(raftarium|view|nodeId|chunks)"/;

async function isRecording(file: File): Promise<boolean> {
  try {
    const reader = (await unpacked(file)).getReader();
    const { value } = await reader.read();
    await reader.cancel();
    return RECORDED.test(new TextDecoder().decode(value));
  } catch {
    // Whoever reads it as a recording says what is wrong with it.
    return true;
  }
}

/**
 * A recording, or what any Raft printed: by its content, whatever its name. Rejects with a sentence if it is
 * neither; then nothing has changed.
 */
export async function openFile(file: File, open: (source: Source) => void): Promise<void> {
  if (!(await isRecording(file))) {
    const { openPrinted } = await import("../see/open.ts");
    return await openPrinted(file, file.name, open);
  }
  const saved = await readRecording(await file.arrayBuffer());
  open(createRecordedSource(Promise.resolve(saved), new URLSearchParams()));
}
