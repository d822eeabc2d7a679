/**
 * A preload module (`node --import`) that replaces source files in memory as they load. The file
 * that RAFTARIUM_OVERLAY names contains a JSON object that maps file URLs to their new source.
 */
import { readFileSync } from "node:fs";
import { registerHooks } from "node:module";

const sources = JSON.parse(readFileSync(process.env["RAFTARIUM_OVERLAY"]!, "utf8")) as Readonly<
  Record<string, string>
>;

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    const source = sources[url];
    return source === undefined ? loaded : { ...loaded, source };
  },
});
