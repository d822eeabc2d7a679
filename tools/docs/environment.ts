/** Generates the table of environment variables, and checks it against the names in the sources. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { codeList, table } from "./markdown.ts";

type Variable = readonly [names: readonly string[], commands: string, meaning: string];

/** Returns the names of a variable that etcdctl also reads, in the order of their precedence. */
const sharedWithEtcdctl = (suffix: string): string[] => [
  `RAFTARIUM_${suffix}`,
  `ETCDCTL_${suffix}`,
];

const CLIENT = "`client`";
const LOGIN = `${CLIENT}, \`attach\``;

const VARIABLES: readonly Variable[] = [
  [sharedWithEtcdctl("ENDPOINTS"), CLIENT, "The default of `--endpoints`"],
  [sharedWithEtcdctl("USER"), LOGIN, "The default of `--user`"],
  [sharedWithEtcdctl("PASSWORD"), LOGIN, "The default of `--password`"],
  [sharedWithEtcdctl("AUTH_JWT_TOKEN"), CLIENT, "The default of `--auth-jwt-token`"],
  [sharedWithEtcdctl("CACERT"), CLIENT, "The default of `--cacert`"],
  [sharedWithEtcdctl("CERT"), CLIENT, "The default of `--cert`"],
  [sharedWithEtcdctl("KEY"), CLIENT, "The default of `--key`"],
  [["RAFTARIUM_FROM_PASSWORD"], "`import`", "The default of `--from-password`"],
  [
    ["RAFTARIUM_TOKEN"],
    "`attach`, `client commands`",
    "The nodes' `attach.token`, unless `--token-file` is given",
  ],
  [["RAFTARIUM_INSECURE"], "`node`, `startNode`", "If `1`, the same as `insecure: true`"],
  [
    ["RAFTARIUM_USER", "RAFTARIUM_PASSWORD"],
    "`node --kubernetes`",
    "The user with which a pod changes the membership",
  ],
  [["HOSTNAME"], "`node --kubernetes`", "The pod's name; the default is the host name"],
  [["XDG_DATA_HOME"], "`start`", "The parent of the [playground's data](#playground-data)"],
  [["NODE_COMPILE_CACHE"], "all", "The directory in which Node.js caches compiled code"],
  [["CODESPACES"], "`start`, `attach`", "Accepts the origin that GitHub Codespaces rewrites"],
  [["RAFTARIUM_FENCE"], "set by `client lock`", "The [fencing token](#locks-and-signals)"],
  [
    ["ETCD_ENDPOINTS", "RAFTARIUM_DRILL_INSTANCE", "RAFTARIUM_DRILL_ID"],
    "set by `drill`",
    "The [drill's reference](drill.md) describes these and its other variables",
  ],
];

/** Variables that our processes pass to each other, and the codes of process warnings and errors. */
const INTERNAL =
  /^RAFTARIUM_(AGENT|DRILL_NODE|LAB|LOCK_IDS|OPERATOR_KEY|DIVERGENCE|EXCEPTION|MISSING_FIELD|FAILING_TIMER|FAILING_JOB|HELD_JOB|LATE_RETURN|BLOCKING_JOB|UNHANDLED_JOB|FROZEN_TIME|STUCK_TASK|SLOW_COMMAND|LOW_MEMORY)$/;

/** @throws Error if the sources name a variable that the table lacks. */
export function environmentTable(root: string): string {
  const listed = new Set(VARIABLES.flatMap(([names]) => names));
  for (const file of globSync("{apps,packages}/*/src/**/*.ts", { cwd: root })) {
    if (file.endsWith(".test.ts")) continue;
    const names = readFileSync(join(root, file), "utf8").match(/\bRAFTARIUM_[A-Z_]+/g) ?? [];
    const missing = names.find((name) => !listed.has(name) && !INTERNAL.test(name));
    if (missing === undefined) continue;
    throw new Error(
      `${file}: expected a documented variable, found ${missing}; add it to tools/docs/environment.ts`,
    );
  }
  return table(
    ["variable", "command", "meaning"],
    VARIABLES.map(([names, commands, meaning]) => [codeList(names), commands, meaning]),
  );
}
