/** Tests the size limit on decompression. */
import { expect, test } from "vitest";
import { compressText, transformBytes, decompressText } from "./gzip.ts";

test("decompression stops early when the output exceeds the size limit", async () => {
  const compressed = await compressText(" ".repeat(10_000_000));
  expect(compressed.length).toBeLessThan(20_000);
  let passedCount = 0;
  const counting = new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
    transform(chunk, controller) {
      passedCount += chunk.length;
      controller.enqueue(chunk);
    },
  });
  const { readable, writable } = new DecompressionStream("gzip");
  const through = { writable, readable: readable.pipeThrough(counting) };
  await expect(transformBytes(compressed, through, 100_000)).rejects.toThrow(
    "more than 100000 bytes",
  );
  expect(passedCount).toBeLessThan(1_000_000);
  expect(await decompressText(compressed)).toHaveLength(10_000_000);
});
