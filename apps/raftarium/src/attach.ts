/** Runs `raftarium attach` with the prebuilt web UI. */
import { runAttached } from "@raftarium/app-playground/run";
import { createPackagedAssets } from "./assets.ts";

await runAttached(process.argv.slice(2), createPackagedAssets);
