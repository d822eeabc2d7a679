/** `pnpm simulate`: see `options.ts` for what it takes. */
import { keepCompiled } from "@raftarium/system";

keepCompiled();
const { main } = await import("./program.ts");

process.exitCode = await main(process.argv.slice(2));
