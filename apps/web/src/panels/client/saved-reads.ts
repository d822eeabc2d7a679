/** Keeps the values that this tab has read across a reload, because the nodes do not report them. */
import { labelOf, sanitizeForDisplay } from "@raftarium/bytes";
import type { RequestLine } from "@raftarium/narration";
import { WEB_UI_REQUESTS_KEPT } from "@raftarium/observer";
import { readSessionStorage, writeSessionStorage } from "../../base/browser-storage.ts";
import type { TrackedRequest } from "../../state/page-requests.ts";
import { returnedBytesOf } from "./client-model.ts";

const KEY = "raftarium.reads";

interface SavedRead extends Pick<TrackedRequest, "requestId" | "branchId"> {
  /** The text that follows the key, such as " = pear". */
  readonly suffix: string;
}

let reads = JSON.parse(readSessionStorage(KEY) ?? "[]") as readonly SavedRead[];

/** Saves the result of a request if it is a successful read. */
export function saveRead(tracked: TrackedRequest): void {
  const { requestId, branchId, operation, response, isCustom = false } = tracked;
  if (operation !== "get" || response?.outcome !== "ok") return;
  const bytes = returnedBytesOf(tracked, response);
  const suffix =
    bytes === null
      ? ": no such key"
      : ` ${isCustom ? "→" : "="} ${sanitizeForDisplay(labelOf(bytes))}`;
  reads = [...reads, { requestId, branchId, suffix }].slice(-WEB_UI_REQUESTS_KEPT);
  writeSessionStorage(KEY, JSON.stringify(reads));
}

/** Adds its value to the line of a saved read. In another branch, the value may have differed. */
export function withSavedValue(line: RequestLine, branchId: number): RequestLine {
  const read = reads.find((each) => each.requestId === line.id && each.branchId === branchId);
  return read && line.outcome === "read" ? { ...line, subject: line.subject + read.suffix } : line;
}
