/** Runs `raftarium see` with the prebuilt web UI. */
import { fileURLToPath } from "node:url";
import { staticWebUi } from "@raftarium/app-playground/web-ui/page";
import { see } from "@raftarium/app-see/see";

const built = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

process.exit(
  await see(process.argv.slice(2), {
    page: async () => staticWebUi(built("page")),
    helpers: built("helpers"),
  }),
);
