/** A Vite plugin that gives the web UI the source code behind each rule and each decision. */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { ExtractedCode, Listings, RuleName } from "@raftarium/lessons/rules";
import {
  core,
  DECISION_CODE,
  node,
  services,
  type CodeLocation,
} from "@raftarium/lessons/rules/code-locations";
import type { Plugin } from "vite";
import {
  extractEdits,
  extractFunction,
  readSource,
  replaceFunctions,
  ROOT,
} from "./extract-function.ts";

const MODULE_ID = "virtual:rule-code";
const CORE = "packages/raft/src";

const FUNCTIONS: Readonly<Record<RuleName, CodeLocation>> = {
  "higher-term": core("raft", "enterLaterTerm"),
  "stale-requests": core("raft", "handleEarlierTerm"),
  "stale-replies": core("core", "isForThisElection"),
  "persist-vote": core("core", "sendWhenDurable"),
  apply: core("raft", "settle"),
  "start-election": core("election", "becomeCandidate"),
  "win-election": core("election", "recordVote"),
  "yield-to-leader": core("raft", "acceptLeader"),
  "one-vote": core("election", "handleRequestVote"),
  "up-to-date": core("core", "isUpToDate"),
  "terms-first": core("core", "isUpToDate"),
  "consistency-check": core("core", "logMatches"),
  "truncate-on-conflict": core("follower", "appendNew"),
  "append-new": core("follower", "appendNew"),
  "follow-commit": core("follower", "followCommit"),
  heartbeat: core("replication", "broadcastHeartbeat"),
  "leader-append": core("replication", "appendOwn"),
  replicate: core("replication", "sendEntries"),
  backtrack: core("replication", "handleRejection"),
  "commit-majority": core("replication", "maybeCommit"),
  "commit-current-term": core("core", "mayCommitByCounting"),
  respond: node("pending-proposals", "#complete"),
  "joint-consensus": core("quorum", "quorumValue"),
  "configuration-entry": core("membership", "proposeChange"),
  snapshot: core("replication", "sendEntries"),
  "install-snapshot": core("snapshots", "handleInstallSnapshot"),
  learner: core("membership", "hasCaughtUp"),
  "no-op": core("reads", "mayServe"),
  "serializable-read": services("request-path/reads", "read"),
  forward: services("request-path/dispatcher", "forwardToLeader"),
  "read-index": core("reads", "releaseReady"),
  "confirm-reads": core("reads", "confirmRound"),
  deduplicate: node("sessions/table", "lookUp"),
  "pre-vote": core("election", "becomePreCandidate"),
  "check-quorum": core("election", "checkQuorum"),
  "live-leader": core("election", "inLeaderLease"),
  transfer: core("election", "handleTimeoutNow"),
};

const PATHS: ReadonlySet<string> = new Set(
  [...Object.values(FUNCTIONS), ...Object.values(DECISION_CODE).flat()].map(({ path }) => path),
);

/** Lists the core's sources, without tests and without an editor's hidden files. */
function corePaths(): readonly string[] {
  const names = readdirSync(join(ROOT, CORE)).filter((name) => /^[^.]+\.ts$/u.test(name));
  return names.map((name) => `${CORE}/${name}`);
}

const allPaths = (): ReadonlySet<string> => new Set([...PATHS, ...corePaths()]);

/** Returns a file as it is in Git's last commit, or as it is now if there is no such commit. */
function readCommitted(path: string): string {
  if (!existsSync(join(ROOT, ".git"))) return readSource(path);
  const { status, stdout } = spawnSync("git", ["show", `HEAD:${path}`], { cwd: ROOT });
  return status === 0 ? stdout.toString() : readSource(path);
}

/** Puts our solutions back into a file, because a student may have committed the exercises. */
export function withSolutions(path: string, source: string): string {
  if (!path.startsWith(CORE)) return source;
  return replaceFunctions(path, source, (name) => {
    const solution = `tools/exercises/solutions/${name}.txt`;
    return existsSync(join(ROOT, solution)) ? readSource(solution) : undefined;
  });
}

/**
 * Leaves out the code that it cannot find, so that a learner's edit does not fail a build.
 *
 * @param originals the unedited text of the files, by path.
 */
export function extractRuleCode(
  originals?: ReadonlyMap<string, string>,
  read: (path: string) => string = readSource,
): ExtractedCode {
  const extractAll = (table: Record<string, CodeLocation | readonly CodeLocation[]>): Listings => {
    const listings: Listings = {};
    for (const [name, locations] of Object.entries(table)) {
      const functions = [locations]
        .flat()
        .map((each) => extractFunction(each, read(each.path), originals?.get(each.path)));
      if (functions.every((each) => each !== undefined)) listings[name] = functions;
    }
    return listings;
  };
  const edits = corePaths().flatMap((path) => {
    const original = originals?.get(path);
    return original === undefined ? [] : extractEdits(path, read(path), original);
  });
  return { rules: extractAll(FUNCTIONS), decisions: extractAll(DECISION_CODE), edits };
}

export function ruleCodePlugin(): Plugin {
  const originals = new Map<string, string>();
  return {
    name: "rule-code",
    configureServer() {
      for (const path of allPaths()) originals.set(path, withSolutions(path, readCommitted(path)));
    },
    resolveId: (id) => (id === MODULE_ID ? `\0${MODULE_ID}` : null),
    load(id) {
      if (id !== `\0${MODULE_ID}`) return null;
      for (const path of allPaths()) this.addWatchFile(join(ROOT, path));
      return `export default ${JSON.stringify(extractRuleCode(originals))};`;
    },
  };
}
