/** `pnpm attach`: the page on nodes that run already; it is built from its sources if they are newer. */
import { fileURLToPath } from "node:url";
import { keepCompiled } from "@raftarium/system";

keepCompiled();
const root = fileURLToPath(new URL("../../..", import.meta.url));
const [{ runAttached }, { checkoutParts }] = await Promise.all([
  import("./run.ts"),
  import("./checkout.ts"),
]);
await runAttached(process.argv.slice(2), checkoutParts(root));
