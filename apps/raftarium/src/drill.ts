/** Runs `raftarium drill` with the prebuilt web UI and the bundled node program. */
import { drill } from "@raftarium/app-drill/command";
import { packagedAssets } from "./assets.ts";

export function runDrill(args: readonly string[], commandName: string): Promise<never> {
  return drill(args, { commandName: `${commandName} drill`, assets: () => packagedAssets });
}
