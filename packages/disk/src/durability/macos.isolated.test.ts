/** Tests the write path of macOS, where only an fsync flushes the drive's cache and O_DSYNC does not. */
import { vi } from "vitest";

import { testDisk, testOpenDisk } from "../testing/disk-tests.ts";

// The write path is chosen when the module is loaded.
vi.spyOn(process, "platform", "get").mockReturnValue("darwin");
const { NodeDisk, openDisk } = await import("../index.ts");

testDisk("NodeDisk on macOS", (root) => new NodeDisk(root));
testOpenDisk(openDisk);
