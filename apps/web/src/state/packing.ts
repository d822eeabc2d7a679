/**
 * Compresses old recording chunks in a worker. Observations are posted in small batches, so that
 * copying them does not delay a frame.
 */
import type { Chunk, ClusterView, Observation } from "@raftarium/observer";
import { packChunk, type PackedChunk } from "@raftarium/recording";
import { wait } from "./wait.ts";

/**
 * Messages to the worker, in this order: the keyframe, batches of observations, then "all". A null
 * keyframe means the view at the end of the previous chunk, which avoids a copy that would delay a
 * frame.
 */
export type ToPacker =
  | { readonly keyframe: ClusterView | null }
  | { readonly observations: readonly Observation[] }
  | "all";

/** Number of observations per message. Copying this many takes one or two milliseconds. */
const PIECE = 200;
/** The pause between batches is about one frame, so each frame copies at most one batch. */
const PAUSE_MS = 16;

let worker: Worker | null = null;

/**
 * Yields to the event loop for one frame. If there is a backlog, or the tab is hidden and its
 * timers are throttled, yields for a single task instead.
 */
function pause(inHurry: boolean): Promise<void> {
  if (!inHurry && document.visibilityState === "visible") return wait(PAUSE_MS);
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
let last: Promise<unknown> = Promise.resolve();
/** The recording whose chunk the worker processed last, and the version of the resulting view. */
let handed: { readonly owner: object; readonly version: number } | null = null;
let endedMs = -Infinity;

/** Returns a function that compresses the chunks of one recording. */
export function createPacker(): (chunk: Chunk) => Promise<PackedChunk> {
  const owner = {};
  return (chunk) => {
    const packed = last.then(() => pack(chunk, owner));
    last = packed.catch(() => {});
    return packed;
  };
}

async function pack(chunk: Chunk, owner: object): Promise<PackedChunk> {
  if (typeof Worker === "undefined") return packChunk(chunk);
  const packer = (worker ??= new Worker(new URL("./packing-worker.ts", import.meta.url), {
    type: "module",
    name: "recording compression",
  }));
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker has no origin
  const post = (message: ToPacker): void => packer.postMessage(message);
  const { keyframe, observations } = chunk;
  // If this chunk had to wait for the previous one, chunks arrive faster than one batch per frame
  // can handle.
  const inHurry = performance.now() - endedMs < PAUSE_MS;
  const goesOn = handed?.owner === owner && handed.version === keyframe.version;
  handed = null;
  post({ keyframe: goesOn ? null : keyframe });
  for (let from = 0; from < observations.length; from += PIECE) {
    await pause(inHurry);
    post({ observations: observations.slice(from, from + PIECE) });
  }
  const packed = await new Promise<PackedChunk>((resolve, reject) => {
    packer.addEventListener("message", ({ data }: MessageEvent<PackedChunk>) => resolve(data), {
      once: true,
    });
    packer.addEventListener("error", reject, { once: true });
    post("all");
  });
  handed = { owner, version: keyframe.version + observations.length };
  endedMs = performance.now();
  return packed;
}
