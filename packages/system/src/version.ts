import manifest from "../../../package.json" with { type: "json" };

/** The version of Raftarium. The root package.json is the only file that defines it. */
export const VERSION: string = manifest.version;
