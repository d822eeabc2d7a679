/**
 * Serves the playground's recording. `?until=N` limits it to the first N observations ever
 * recorded. A client whose stream began at position N (`Place` in observer.proto) uses this to
 * fetch what came before.
 *
 * - GET /recording.jsonl.gz returns the whole recording, in the file format of the web UI.
 * - GET /recording.jsonl returns the recent part as JSON lines, preceded by the state at its start.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { Observation } from "@raftarium/observer";
import { queryParametersOf } from "@raftarium/protocol/shown-source";
import { RECORDING_NAME, recordingFile } from "@raftarium/recording/file";
import type { ObservationStream } from "./observation-stream.ts";

const LINES_PATH = "/recording.jsonl";
const FILE_PATH = "/recording.jsonl.gz";

type RecordingSource = Pick<ObservationStream, "recorded" | "recordedCount" | "packed" | "begunUs">;

/** Handles a request for the recording. Returns false for any other request. */
export function handleRecording(
  stream: RecordingSource,
  request: IncomingMessage,
  response: ServerResponse,
): boolean {
  const path = request.url?.split("?")[0];
  if (request.method !== "GET" || (path !== LINES_PATH && path !== FILE_PATH)) return false;
  const recordedCount = stream.recordedCount();
  const until = queryParametersOf(request.url ?? "").get("until") ?? String(recordedCount);
  if (!/^\d+$/.test(until) || Number(until) > recordedCount) {
    response.writeHead(400, { "content-type": "text/plain; charset=utf-8" });
    response.end(
      `cannot send the recording: expected "until" to be a whole number up to ` +
        `${recordedCount}, the number of observations so far, got "${until}"\n`,
    );
    return true;
  }
  void send(stream, Number(until), path === FILE_PATH, response);
  return true;
}

async function send(
  stream: RecordingSource,
  until: number,
  isCompressed: boolean,
  response: ServerResponse,
): Promise<void> {
  const parts = isCompressed
    ? await recordingFile(await stream.packed(until), stream.begunUs)
    : lines(stream.recorded(until));
  const name = isCompressed ? RECORDING_NAME : "raftarium.jsonl";
  response.writeHead(200, {
    "content-type": isCompressed ? "application/gzip" : "application/jsonl; charset=utf-8",
    "content-disposition": `attachment; filename="${name}"`,
    "cache-control": "no-store",
  });
  // Ignore errors from a client that disconnects during the download.
  await pipeline(Readable.from(parts), response).catch(() => {});
}

const LINES_PER_CHUNK = 500;

function* lines(observations: readonly Observation[]): Generator<string> {
  for (let from = 0; from < observations.length; from += LINES_PER_CHUNK) {
    const some = observations.slice(from, from + LINES_PER_CHUNK);
    yield some.map((observation) => `${JSON.stringify(observation)}\n`).join("");
  }
}
