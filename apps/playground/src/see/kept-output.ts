/** What a program printed, packed, for the page to read from the beginning, while more comes. */
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { constants, createGunzip, createGzip } from "node:zlib";

/** Packed, that is gigabytes of text. */
const BYTES_MAX = 256 * 1024 * 1024;

export interface KeptOutput {
  /** Resolves once there is room for more. */
  write(chunk: Uint8Array): Promise<void>;
  end(): void;
  /** All of it, and what is still to come. */
  answer(request: IncomingMessage, response: ServerResponse): void;
}

/** @param onFull called once: what comes now is not kept. */
export function keepOutput(onFull: () => void): KeptOutput {
  const gzip = createGzip();
  const chunks: Buffer[] = [];
  const readers = new Set<NodeJS.WritableStream>();
  let size = 0;
  let isOver = false;

  gzip.on("data", (chunk: Buffer) => {
    chunks.push(chunk);
    size += chunk.length;
    for (const reader of readers) reader.write(chunk);
  });
  gzip.on("end", () => {
    isOver = true;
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
      const hasRoom = gzip.write(chunk);
      // Whoever looks on sees each line at once.
      gzip.flush(constants.Z_SYNC_FLUSH);
      if (!hasRoom) await once(gzip, "drain");
    },
    end,
    answer(request, response) {
      const isPacked = String(request.headers["accept-encoding"]).includes("gzip");
      response.writeHead(200, {
        "content-type": "text/plain",
        "cache-control": "no-store",
        ...(isPacked && { "content-encoding": "gzip" }),
      });
      let reader: NodeJS.WritableStream = response;
      if (!isPacked) {
        reader = createGunzip({ flush: constants.Z_SYNC_FLUSH });
        reader.on("error", () => response.destroy());
        (reader as unknown as NodeJS.ReadableStream).pipe(response);
      }
      for (const chunk of chunks) reader.write(chunk);
      if (isOver) reader.end();
      else readers.add(reader);
      response.on("close", () => readers.delete(reader));
    },
  };
}
