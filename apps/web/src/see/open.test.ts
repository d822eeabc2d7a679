/** Tests which files replace what the page shows. */
import { gzipSync } from "node:zlib";
import { expect, test, vi } from "vitest";
import { openProgramOutput } from "./open.ts";

vi.mock("./source.tsx", () => ({ createOutputSource: () => ({}) }));

test("a compressed log that is cut off after its first run leaves the page unchanged", async () => {
  const line = (term: number) => `{"raft":"state","node":0,"role":"follower","term":${term}}\n`;
  const bytes = gzipSync(Array.from({ length: 20_000 }, (_item, term) => line(term)).join(""));
  const open = vi.fn();
  const cut = new File([bytes.subarray(0, -100)], "run.log.gz");
  await expect(openProgramOutput([cut], open)).rejects.toThrow("run.log.gz to the end");
  expect(open).not.toHaveBeenCalled();
  await openProgramOutput([new File([bytes], "run.log.gz")], open);
  expect(open).toHaveBeenCalledOnce();
});
