/** Saves a thread's coverage counters when it exits. Every instrumented file imports this module. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { threadId } from "node:worker_threads";

process.on("exit", () => {
  const path = join(process.env["RAFTARIUM_COVERAGE"]!, `${threadId}.json`);
  writeFileSync(path, JSON.stringify(Reflect.get(globalThis, "__coverage__")));
});
