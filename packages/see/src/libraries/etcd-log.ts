/**
 * Parses the log lines of etcd-io/raft, as text or in etcd's JSON format. They report roles, terms,
 * votes and each node's leader, but no entries or AppendEntries messages.
 */
import type { JsonObject } from "../events.ts";

type MatchParser = (match: readonly string[]) => readonly JsonObject[];

const ID = "([0-9a-f]{1,16})";
const LOG = String.raw`\[logterm: (\d+), index: (\d+)(?:, vote: [0-9a-f]+)?\]`;
const VOTE = "(Msg(?:Pre)?Vote)";

function state(node: string, role: string, term: string, more: object = {}): JsonObject {
  return { raft: "state", node, role, term: Number(term), ...more };
}

function voteRequest(kind: string, candidate: string, term: string, log: readonly string[]) {
  const [lastLogTerm, lastLogIndex] = log.map(Number);
  const preVote = kind === "MsgPreVote";
  return { term: Number(term), candidateId: candidate, lastLogIndex, lastLogTerm, preVote };
}

/**
 * Creates the parser for the line that etcd logs when a node grants or rejects a vote. The parser
 * derives both the received vote request and the sent response from that one line.
 */
function voteCast(isGranted: boolean): MatchParser {
  return ([node = "", , , kind = "", from = "", logTerm = "", index = "", term = ""]) => {
    const preVote = kind === "MsgPreVote";
    const message = voteRequest(kind, from, term, [logTerm, index]);
    const response = { term: Number(term), voteGranted: isGranted, preVote };
    return [
      { raft: "got", node, from, message },
      ...(isGranted && !preVote ? [state(node, "follower", term, { vote: from })] : []),
      { raft: "send", node, to: from, message: response },
    ];
  };
}

function voteReceived(isGranted: boolean): MatchParser {
  return ([node = "", kind = "", from = "", term = ""]) => {
    if (from === node) return [];
    const preVote = kind === "MsgPreVote";
    const message = { term: Number(term), voteGranted: isGranted, preVote };
    return [{ raft: "got", node, from, message }];
  };
}

/** Returns the ids in a configuration, which older releases print in decimal. */
function votersOf(node: string, list: string): readonly string[] {
  const ids = list.split(" ").filter((id) => id !== "");
  if (ids.includes(node) || !ids.every((id) => /^\d{1,20}$/.test(id))) return ids;
  return ids.map((id) => BigInt(id).toString(16));
}

const RULES: readonly (readonly [RegExp, MatchParser])[] = [
  [
    new RegExp(`${ID} became (follower|pre-candidate|candidate|leader) at term (\\d+)`),
    ([node = "", role = "", term = ""]) => {
      const isOwn = role === "candidate" || role === "leader";
      return [state(node, role, term, isOwn ? { vote: node } : {})];
    },
  ],
  [
    new RegExp(`${ID} ${LOG} sent ${VOTE} request to ${ID} at term (\\d+)`),
    ([node = "", logTerm = "", index = "", kind = "", to = "", term = ""]) => [
      { raft: "send", node, to, message: voteRequest(kind, node, term, [logTerm, index]) },
    ],
  ],
  [new RegExp(`${ID} ${LOG} cast ${VOTE} for ${ID} ${LOG} at term (\\d+)`), voteCast(true)],
  [new RegExp(`${ID} ${LOG} rejected ${VOTE} from ${ID} ${LOG} at term (\\d+)`), voteCast(false)],
  [
    new RegExp(`${ID} received ${VOTE}Resp rejection from ${ID} at term (\\d+)`),
    voteReceived(false),
  ],
  [new RegExp(`${ID} received ${VOTE}Resp from ${ID} at term (\\d+)`), voteReceived(true)],
  [
    new RegExp(`newRaft ${ID} \\[peers: \\[([0-9a-f,]*)\\], term: (\\d+)`),
    ([node = "", peers = "", term = ""]) => [
      { raft: "start", node, peers: peers.split(",").filter((peer) => peer !== "") },
      state(node, "follower", term),
    ],
  ],
  [
    new RegExp(`${ID} switched to configuration voters=\\(([0-9a-f ]*)\\)`),
    ([node = "", voters = ""]) => [{ raft: "members", node, peers: votersOf(node, voters) }],
  ],
  [
    new RegExp(
      `raft\\.node: ${ID} (?:elected leader|changed leader from [0-9a-f]+ to) ${ID} at term (\\d+)`,
    ),
    ([node = "", leader = "", term = ""]) => [
      { raft: "follows", node, leader, term: Number(term) },
    ],
  ],
];

const KEYWORDS = [" at term ", "newRaft ", "switched to configuration"];

/** Returns the events that an etcd-io/raft log line implies, or null for any other line. */
export function readEtcdLine(line: string): readonly JsonObject[] | null {
  if (!KEYWORDS.some((keyword) => line.includes(keyword))) return null;
  for (const [pattern, read] of RULES) {
    const found = pattern.exec(line);
    if (found !== null) return read(found.slice(1));
  }
  return null;
}
