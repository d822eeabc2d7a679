/** Entry point of `pnpm simulate`. The flags are defined in `options.ts`. */
import { enableCodeCache } from "@raftarium/system";

enableCodeCache();
const { main } = await import("./program.ts");

process.exitCode = await main(process.argv.slice(2));
