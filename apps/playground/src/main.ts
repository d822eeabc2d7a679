/**
 * The playground: a supervised cluster of real processes, and the page that shows and breaks it.
 * `pnpm dev` and `pnpm start` run this; `--help` lists the flags.
 */
import { fileURLToPath } from "node:url";
import { keepCompiled } from "@raftarium/system";

const root = fileURLToPath(new URL("../../..", import.meta.url));

// The nodes, processes of ours, share it.
process.env["NODE_COMPILE_CACHE"] = keepCompiled();

const [{ run }, { checkoutParts }, { addBugOption }] = await Promise.all([
  import("./run.ts"),
  import("./checkout.ts"),
  import("./local/known-bug.ts"),
]);
await run(process.argv.slice(2), checkoutParts(root), addBugOption);
