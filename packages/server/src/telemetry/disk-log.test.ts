/** Tests what a node logs about a full disk. */
import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { createDiskLog } from "./disk-log.ts";

test("the log names the missing space, each change of it, and the end of the shortage", async () => {
  const lines: string[] = [];
  const record = (_fields: object, text: string) => lines.push(text);
  const disk = { writable: false, missingBytes: 0 };
  const poll = createDiskLog({ warn: record, info: record } as never, tmpdir(), {
    stats: () => disk as never,
    measureShortfall: (done) => done(disk.missingBytes),
  });
  const steps = [
    [{ missingBytes: 5_000_000 }, "the disk is full: it lacks 5 MiB"],
    [{ missingBytes: 1 }, "the disk is still full: it lacks 1 MiB"],
    [{ missingBytes: 0 }, "check the file system's quota"],
    [{ writable: true }, "the disk has free space again"],
  ] as const;
  for (const [at, [change, text]] of steps.entries()) {
    Object.assign(disk, change);
    poll(at * 10_000);
    await expect.poll(() => lines[at]).toContain(text);
  }
});
