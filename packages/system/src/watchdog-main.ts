/** The program of watchdog.ts. Once its input ends, it kills the tree that the last line describes. */
import { createInterface } from "node:readline";
import { ProcessTree, type TreeDescription } from "./process-tree.ts";

// The watchdog must outlive a signal that ends its parent.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"]) process.on(signal, () => {});

let last = "";
for await (const line of createInterface({ input: process.stdin })) last = line;
new ProcessTree(JSON.parse(last.slice(last.indexOf(";") + 1)) as TreeDescription).kill();
