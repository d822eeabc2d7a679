/** Tests the repair of a WebM header, on the segment information that Firefox writes. */
import { expect, test } from "vitest";
import { withWebmDuration } from "./webm-duration.ts";

const fileWith = (duration: string): string =>
  `1549a96601000000000000492ad7b1830f4240448988${duration}${"ab".repeat(300)}`;

test.each([
  ["a missing duration is filled in", "0000000000000000", "40c3880000000000"],
  ["an existing duration is kept", "408f400000000000", "408f400000000000"],
])("%s", async (_, before, after) => {
  const video = await withWebmDuration(new Blob([Buffer.from(fileWith(before), "hex")]), 10_000);
  expect(Buffer.from(await video.arrayBuffer()).toString("hex")).toBe(fileWith(after));
});
