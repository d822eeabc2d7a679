/** The prebuilt web UI and the bundled node program of the installed package. */
import { fileURLToPath } from "node:url";
import type { AssetsFactory, PlaygroundAssets } from "@raftarium/app-playground/assets";
import { staticWebUi } from "@raftarium/app-playground/web-ui/page";
import { UsageError } from "@raftarium/system/command-line";
import { DATA_DIR } from "./directories.ts";

const built = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

export const packagedAssets: PlaygroundAssets = {
  freshDir: DATA_DIR,
  nodeProgram: async () => built("node.js"),
  page: async () => staticWebUi(built("page")),
};

export const createPackagedAssets: AssetsFactory = ({ dev }) => {
  if (dev) throw new UsageError("error: --dev needs a clone of the repository; omit it");
  return packagedAssets;
};
