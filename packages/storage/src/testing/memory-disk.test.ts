/** Tests how MemoryDisk tracks durability. */
import { expect, test } from "vitest";
import type { DiskFile } from "../disk.ts";
import { MemoryDisk } from "./memory-disk.ts";

test("isDurable is true only when both the file's content and its name are synced", () => {
  const due: (() => void)[] = [];
  const disk = new MemoryDisk({ schedule: (_operation, complete) => due.push(complete) });
  const work = (): void => {
    for (let task = due.shift(); task !== undefined; task = due.shift()) task();
  };
  const results: boolean[] = [];
  const ignore = (): void => undefined;
  function then(act: (file: DiskFile) => void): void {
    disk.open("a", "existing", (_error, file) => act(file!));
    work();
    results.push(disk.isDurable("a"));
  }
  disk.open("a", "create", ignore);
  then((file) => file.write([Uint8Array.of(1)], 0, ignore));
  then((file) => file.sync(ignore));
  then(() => disk.syncDirectory(ignore));
  then((file) => file.write([Uint8Array.of(2)], 0, ignore));
  then((file) => file.sync(ignore));
  expect(results).toEqual([false, false, true, false, true]);
});
