/** A Vite plugin that extracts the function behind each rule of Raft from the nodes' source. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { RuleCode, RuleName } from "@raftarium/lessons/rules";
import { parseSync, Visitor, type Plugin } from "vite";

const ROOT = join(import.meta.dirname, "../../..");
const MODULE_ID = "virtual:rule-code";

type Location = readonly [path: string, name: string];

const core = (file: string, name: string): Location => [`packages/raft/src/${file}.ts`, name];
const node = (file: string, name: string): Location => [`packages/node/src/${file}.ts`, name];

const FUNCTIONS: Readonly<Record<RuleName, Location>> = {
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
  forward: node("requests/dispatcher", "forwardToLeader"),
  "read-index": core("reads", "releaseReady"),
  "confirm-reads": core("reads", "confirmRound"),
  deduplicate: node("sessions/table", "lookUp"),
  "pre-vote": core("election", "becomePreCandidate"),
  "check-quorum": core("election", "checkQuorum"),
  "live-leader": core("election", "inLeaderLease"),
  transfer: core("election", "handleTimeoutNow"),
};

/** Returns a function or a method, or undefined if the file lacks it. */
function extract([path, name]: Location): RuleCode | undefined {
  const source = readFileSync(join(ROOT, path), "utf8");
  const { program } = parseSync(path, source);
  type Range = Readonly<{ start: number; end: number }>;
  const found: Range[] = [];
  const visit = (id: Range | null, whole: Range): void => {
    if (id !== null && source.slice(id.start, id.end) === name) found.push(whole);
  };
  new Visitor({
    FunctionDeclaration: (each) => visit(each.id, each),
    MethodDefinition: (each) => visit(each.key, each),
  }).visit(program);
  const [range] = found;
  if (range === undefined) return undefined;
  const lineAt = (offset: number): number => source.slice(0, offset).split("\n").length;
  const line = lineAt(range.start);
  const lines = source.split(/\r?\n/).slice(line - 1, lineAt(range.end));
  const indent = lines[0]!.search(/\S/);
  return { path, line, text: lines.map((each) => each.slice(indent)).join("\n") };
}

/** Returns the code of each rule. A learner may rename a function, so that does not fail a build. */
export function extractRuleCode(): Partial<Record<RuleName, RuleCode>> {
  return Object.fromEntries(Object.entries(FUNCTIONS).map(([rule, at]) => [rule, extract(at)]));
}

export function ruleCodePlugin(): Plugin {
  return {
    name: "rule-code",
    resolveId: (id) => (id === MODULE_ID ? `\0${MODULE_ID}` : null),
    load(id) {
      if (id !== `\0${MODULE_ID}`) return null;
      for (const [path] of Object.values(FUNCTIONS)) this.addWatchFile(join(ROOT, path));
      return `export default ${JSON.stringify(extractRuleCode())};`;
    },
  };
}
