/** Entry point of `pnpm see`. Rebuilds the web UI if it is stale. */
import { fileURLToPath } from "node:url";
import { enableCodeCache } from "@raftarium/system";

enableCodeCache();
const root = fileURLToPath(new URL("../../..", import.meta.url));
const [{ see }, { ensureWebUiBuilt }, { staticWebUi }] = await Promise.all([
  import("./see.ts"),
  import("@raftarium/app-playground/web-ui/build-page"),
  import("@raftarium/app-playground/web-ui/page"),
]);
const report = (text: string): void => void process.stderr.write(`${text}\n`);
process.exit(
  await see(process.argv.slice(2), {
    page: async () => staticWebUi(await ensureWebUiBuilt(root, null, report)),
    helpers: fileURLToPath(new URL("../helpers", import.meta.url)),
  }),
);
