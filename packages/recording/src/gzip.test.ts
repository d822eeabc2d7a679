/** Tests the size limit on decompression. */
import { expect, test } from "vitest";
import { packText, piped, unpackText } from "./gzip.ts";

test("decompression stops early when the output exceeds the size limit", async () => {
  const packed = await packText(" ".repeat(10_000_000));
  expect(packed.length).toBeLessThan(20_000);
  let passedCount = 0;
  const counting = new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
    transform(chunk, controller) {
      passedCount += chunk.length;
      controller.enqueue(chunk);
    },
  });
  const { readable, writable } = new DecompressionStream("gzip");
  const through = { writable, readable: readable.pipeThrough(counting) };
  await expect(piped(packed, through, 100_000)).rejects.toThrow("more than 100000 bytes");
  expect(passedCount).toBeLessThan(1_000_000);
  expect(await unpackText(packed)).toHaveLength(10_000_000);
});
