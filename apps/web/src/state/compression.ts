/**
 * Compresses old recording chunks in a worker. Observations are posted in small batches, so that
 * copying them does not delay a frame.
 */
import type { Chunk, ClusterView } from "@raftarium/observer";
import { compressChunk, type CompressedChunk } from "@raftarium/recording";
import { wait } from "../base/wait.ts";
import { workerFailureOf } from "../base/page-failure.ts";

/**
 * Messages to the compression worker, in this order: the chunk's keyframe (its initial cluster
 * view), batches of observations, then "all". A null keyframe tells the worker to reuse the view at
 * the end of the previous chunk, because copying a view would delay a frame.
 */
export type CompressionMessage =
  | { readonly keyframe: ClusterView | null }
  /** A batch is sent as JSON text, which is much cheaper than a structured clone of its objects. */
  | { readonly observationsJson: string }
  | "all";

/** Number of observations per message. */
const BATCH_SIZE = 200;
/** With a backlog, the worker would spend most of its time waiting for small batches. */
const BACKLOG_BATCH_SIZE = 1000;
/** The pause between batches is about one frame, so each frame copies at most one batch. */
const PAUSE_MS = 16;

let worker: Worker | null = null;
/** True once the worker has failed. The main thread then compresses the chunks. */
let hasWorkerFailed = false;

/**
 * Yields to the event loop for one frame. If there is a backlog, or the tab is hidden and its
 * timers are throttled, yields for a single task instead.
 */
function pause(hasBacklog: boolean): Promise<void> {
  if (!hasBacklog && document.visibilityState === "visible") return wait(PAUSE_MS);
  return new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.addEventListener("message", () => {
      port1.close();
      resolve();
    });
    port1.start();
    port2.postMessage(null);
  });
}

/** Serializes jobs: the worker handles one chunk at a time, and several recordings may share it. */
let queue: Promise<unknown> = Promise.resolve();
/** The recording whose chunk the worker processed last, and the version of the resulting view. */
let lastChunk: { readonly owner: object; readonly version: number } | null = null;
let endedMs = -Infinity;

/** Resolves once every chunk so far has been compressed. */
export function whenCompressed(): Promise<unknown> {
  return queue;
}

/** Returns a function that compresses the chunks of one recording. */
export function createCompressor(): (chunk: Chunk) => Promise<CompressedChunk> {
  const owner = {};
  return (chunk) => {
    const compressed = queue.then(() => compress(chunk, owner));
    queue = compressed.catch(() => {});
    return compressed;
  };
}

async function compress(chunk: Chunk, owner: object): Promise<CompressedChunk> {
  if (typeof Worker === "undefined" || hasWorkerFailed) return compressChunk(chunk);
  worker ??= new Worker(new URL("./compression-worker.ts", import.meta.url), {
    type: "module",
    name: "recording compression",
  });
  const compressor = worker;
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker has no origin
  const post = (message: CompressionMessage): void => compressor.postMessage(message);
  const { keyframe, observations } = chunk;
  // If this chunk had to wait for the previous one, there is a backlog: sending one batch per frame
  // is too slow.
  const hasBacklog = performance.now() - endedMs < PAUSE_MS;
  const continuesLastChunk = lastChunk?.owner === owner && lastChunk.version === keyframe.version;
  lastChunk = null;
  const listening = new AbortController();
  // Listen before the first pause, during which the worker may fail to load.
  const response = new Promise<CompressedChunk | Error>((resolve) => {
    const options = { signal: listening.signal };
    compressor.addEventListener("message", ({ data }) => resolve(data), options);
    compressor.addEventListener(
      "error",
      (event) => resolve(workerFailureOf("The background compression of the history", event)),
      options,
    );
  });
  post({ keyframe: continuesLastChunk ? null : keyframe });
  const size = hasBacklog ? BACKLOG_BATCH_SIZE : BATCH_SIZE;
  for (let from = 0; from < observations.length; from += size) {
    await pause(hasBacklog);
    post({ observationsJson: JSON.stringify(observations.slice(from, from + size)) });
  }
  post("all");
  const compressed = await response;
  listening.abort();
  if (compressed instanceof Error) {
    hasWorkerFailed = true;
    reportError(compressed);
    return compressChunk(chunk);
  }
  lastChunk = { owner, version: keyframe.version + observations.length };
  endedMs = performance.now();
  return compressed;
}
