/**
 * Buffers piped program output in gzip form, so that the web UI can read it from the start while
 * more arrives.
 */
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { constants, createGunzip, createGzip } from "node:zlib";

/** The maximum size of the compressed output. This is enough for gigabytes of text. */
const BYTES_MAX = 256 * 1024 * 1024;

export interface OutputBuffer {
  /** Appends a chunk, and resolves when the compressor can accept more. */
  write(chunk: Uint8Array): Promise<void>;
  end(): void;
  /** Streams the buffered output and all future output as an HTTP response. */
  serve(request: IncomingMessage, response: ServerResponse): void;
}

/**
 * Creates an output buffer. `onFull` is called once, when the size limit is reached and further
 * output is discarded.
 */
export function createOutputBuffer(onFull: () => void): OutputBuffer {
  const gzip = createGzip();
  const chunks: Buffer[] = [];
  const readers = new Set<NodeJS.WritableStream>();
  let size = 0;
  let isEnded = false;

  gzip.on("data", (chunk: Buffer) => {
    chunks.push(chunk);
    size += chunk.length;
    for (const reader of readers) reader.write(chunk);
  });
  gzip.on("end", () => {
    isEnded = true;
    for (const reader of readers) reader.end();
    readers.clear();
  });

  function end(): void {
    if (!gzip.writableEnded) gzip.end();
  }

  return {
    async write(chunk) {
      if (gzip.writableEnded) return;
      if (size > BYTES_MAX) {
        end();
        onFull();
        return;
      }
      const canContinue = gzip.write(chunk);
      // Flush, so that the web UI receives each line immediately.
      gzip.flush(constants.Z_SYNC_FLUSH);
      if (!canContinue) await once(gzip, "drain");
    },
    end,
    serve(request, response) {
      const acceptsGzip = String(request.headers["accept-encoding"]).includes("gzip");
      response.writeHead(200, {
        "content-type": "text/plain",
        "cache-control": "no-store",
        ...(acceptsGzip && { "content-encoding": "gzip" }),
      });
      let reader: NodeJS.WritableStream = response;
      if (!acceptsGzip) {
        reader = createGunzip({ flush: constants.Z_SYNC_FLUSH });
        reader.on("error", () => response.destroy());
        (reader as unknown as NodeJS.ReadableStream).pipe(response);
      }
      for (const chunk of chunks) reader.write(chunk);
      if (isEnded) reader.end();
      else readers.add(reader);
      response.on("close", () => readers.delete(reader));
    },
  };
}
