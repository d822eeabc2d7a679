/** Runs `raftarium attach` with the prebuilt web UI. */
import { fileURLToPath } from "node:url";
import { staticWebUi } from "@raftarium/app-playground/web-ui/page";
import { runAttached } from "@raftarium/app-playground/run";
import { DATA_DIR } from "./directories.ts";

const built = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

await runAttached(process.argv.slice(2), () => ({
  freshDir: DATA_DIR,
  nodeProgram: async () => built("node.js"),
  page: async () => staticWebUi(built("page")),
}));
