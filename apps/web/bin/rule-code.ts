/** A Vite plugin that gives the web UI the source code behind each rule and each decision. */
import { join } from "node:path";
import type { RuleCode, RuleName } from "@raftarium/lessons/rules";
import {
  core,
  DECISION_CODE,
  node,
  services,
  type CodeLocation,
} from "@raftarium/lessons/walkthrough/code";
import type { Plugin } from "vite";
import { extractFunction, ROOT } from "./extract-function.ts";

const MODULE_ID = "virtual:rule-code";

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
  "follow-commit": core("follower", "handleAppendEntries"),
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
  "serializable-read": services("rpc/reads", "read"),
  forward: node("requests/dispatcher", "forwardToLeader"),
  "read-index": core("reads", "releaseReady"),
  "confirm-reads": core("reads", "confirmRound"),
  deduplicate: node("sessions/table", "lookUp"),
  "pre-vote": core("election", "becomePreCandidate"),
  "check-quorum": core("election", "checkQuorum"),
  "live-leader": core("election", "inLeaderLease"),
  transfer: core("election", "handleTimeoutNow"),
};

type Listings = Record<string, readonly RuleCode[]>;

/** Leaves out the code that it cannot find, so that a learner's edit does not fail a build. */
function extractAll(
  table: Readonly<Record<string, CodeLocation | readonly CodeLocation[]>>,
): Listings {
  const listings: Listings = {};
  for (const [name, locations] of Object.entries(table)) {
    const functions = [locations].flat().map((each) => extractFunction(each));
    if (functions.every((each) => each !== undefined)) listings[name] = functions;
  }
  return listings;
}

export function extractRuleCode(): Record<"rules" | "decisions", Listings> {
  return { rules: extractAll(FUNCTIONS), decisions: extractAll(DECISION_CODE) };
}

export function ruleCodePlugin(): Plugin {
  return {
    name: "rule-code",
    resolveId: (id) => (id === MODULE_ID ? `\0${MODULE_ID}` : null),
    load(id) {
      if (id !== `\0${MODULE_ID}`) return null;
      for (const { path } of [...Object.values(FUNCTIONS), ...Object.values(DECISION_CODE).flat()])
        this.addWatchFile(join(ROOT, path));
      return `export default ${JSON.stringify(extractRuleCode())};`;
    },
  };
}
