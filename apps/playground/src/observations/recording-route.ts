/**
 * What the playground has recorded. `?until=N`: only the first N of all observations that there ever
 * were, which is what was before a stream that began at that place (`Place` in observer.proto).
 *
 * - GET /recording.jsonl.gz: back to the beginning, as the page saves and opens it.
 * - GET /recording.jsonl: the newest, as JSON lines, one observation each, the state at the beginning
 *   first.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { Observation } from "@raftarium/observer";
import { parametersOf } from "@raftarium/protocol/shown-source";
import { RECORDING_NAME, recordingFile } from "@raftarium/recording/file";
import type { ObservationStream } from "./observation-stream.ts";

const LINES_PATH = "/recording.jsonl";
const FILE_PATH = "/recording.jsonl.gz";

type Recorded = Pick<ObservationStream, "recorded" | "recordedCount" | "packed" | "begunUs">;

/** Answers if the request is for the recording; false: it is for something else. */
export function handleRecording(
  stream: Recorded,
  request: IncomingMessage,
  response: ServerResponse,
): boolean {
  const path = request.url?.split("?")[0];
  if (request.method !== "GET" || (path !== LINES_PATH && path !== FILE_PATH)) return false;
  const recordedCount = stream.recordedCount();
  const until = parametersOf(request.url ?? "").get("until") ?? String(recordedCount);
  if (!/^\d+$/.test(until) || Number(until) > recordedCount) {
    response.writeHead(400, { "content-type": "text/plain; charset=utf-8" });
    response.end(
      `cannot send what was recorded: expected "until" to be a whole number up to ` +
        `${recordedCount}, which is how many observations there were so far, got "${until}"\n`,
    );
    return true;
  }
  void send(stream, Number(until), path === FILE_PATH, response);
  return true;
}

async function send(
  stream: Recorded,
  until: number,
  isPacked: boolean,
  response: ServerResponse,
): Promise<void> {
  const parts = isPacked
    ? await recordingFile(await stream.packed(until), stream.begunUs)
    : lines(stream.recorded(until));
  const name = isPacked ? RECORDING_NAME : "raftarium.jsonl";
  response.writeHead(200, {
    "content-type": isPacked ? "application/gzip" : "application/jsonl; charset=utf-8",
    "content-disposition": `attachment; filename="${name}"`,
    "cache-control": "no-store",
  });
  // Whoever stops reading in the middle is no fault of ours.
  await pipeline(Readable.from(parts), response).catch(() => {});
}

const LINES_PER_CHUNK = 500;

function* lines(observations: readonly Observation[]): Generator<string> {
  for (let from = 0; from < observations.length; from += LINES_PER_CHUNK) {
    const some = observations.slice(from, from + LINES_PER_CHUNK);
    yield some.map((observation) => `${JSON.stringify(observation)}\n`).join("");
  }
}
