/** Turns a broken link of the chain of progress into a finding, with its evidence as steps. */
import { formatDuration } from "@raftarium/bytes";
import { richText } from "@raftarium/narration";
import { LIKELY_CAUSES } from "../explain/causes.ts";
import type { NodeFormatter } from "../explain/format.ts";
import type { Finding, FindingStep, LivenessProblem } from "../run.ts";
import type { MessageRecord, StateRecord } from "./recorder.ts";

export interface Stall {
  readonly name: LivenessProblem;
  readonly sentence: string;
  /** The steps that show the stall. The last one with a source line is the one to look at. */
  readonly evidence: readonly (StateRecord | MessageRecord | undefined)[];
}

type Link = readonly [promise: string, section: string | null, lessonId: string | null];

const RESPONSE: Link = ["A running node responds to messages.", null, null];
const ELECTION: Link = ["A connected majority elects a leader.", "5.2", "split-vote"];
const TERM: Link = ["A node that sees a later term adopts it as a follower.", "5.1", "two-leaders"];
const HEARTBEAT: Link = ["A leader's heartbeats prevent further elections.", "5.2", "a-leader"];
const REPAIR: Link = ["A leader replicates its log to every follower.", "5.3", "log-repair"];
const COMMIT: Link = ["A leader's entry on a majority is committed and applied.", "5.3", "a-write"];

/** For each problem, the link that it breaks and its usual cause. */
const PROBLEMS: Readonly<Record<LivenessProblem, readonly [Link, string]>> = {
  deadlock: [
    RESPONSE,
    "Is the lock released on every path, before each channel send, and before each call that takes it again?",
  ],
  "lock held": [RESPONSE, "Is the lock released before each RPC, sleep and channel send?"],
  "silent node": [RESPONSE, "Unless the test stopped it, does it wait for a lock or a channel?"],
  "no timeout": [ELECTION, "Does the timer always run? Refusing a vote must not reset it."],
  "runaway term": [ELECTION, "Does each election reset the timer, to many round trips?"],
  "missing vote requests": [ELECTION, "Are all peers asked in parallel, with the new term?"],
  "refused votes": [ELECTION, "Does a new term clear votedFor? Is an equal log up to date?"],
  "split votes": [ELECTION, "Is the timeout chosen at random for each election, in a wide range?"],
  "uncounted votes": [
    ELECTION,
    "Is each vote counted on arrival, including the candidate's own? Does the reply carry the new term?",
  ],
  "stale leader": [TERM, "Is the term of every request and reply compared with currentTerm?"],
  "stale term": [TERM, "Is the term of every request and reply compared with currentTerm?"],
  "silent leader": [HEARTBEAT, "Are heartbeats frequent, and sent without waiting for a reply?"],
  "needless election": [
    HEARTBEAT,
    "Does each AppendEntries and InstallSnapshot of the leader reset the timer, even if it is rejected? Is the timeout several heartbeats long, and checked again under the lock?",
  ],
  "needless step-down": [HEARTBEAT, "Does a leader ignore its election timer, and equal terms?"],
  "refused entries": [REPAIR, "Does a follower store the entries whenever prevLogTerm matches?"],
  "left behind": [REPAIR, "Does each rejection move nextIndex, or else lead to InstallSnapshot?"],
  "slow backtracking": [
    REPAIR,
    "Does the leader skip a whole conflicting term, and retry at once?",
  ],
  "repeated snapshot": [REPAIR, LIKELY_CAUSES.snapshotProgress.cause],
  "unsent entries": [REPAIR, "Does every AppendEntries carry all entries from nextIndex on?"],
  "missing commit": [COMMIT, "Does each success update matchIndex? Does the leader count itself?"],
  "commit not propagated": [COMMIT, "Is leaderCommit sent and adopted, also in heartbeats?"],
  "unread applyCh": [
    COMMIT,
    "Does the goroutine that reads applyCh wait for the service's lock, a reply channel or an RPC, or has it returned?",
  ],
  "missing apply": [
    COMMIT,
    "Does each new commitIndex wake the applier, and does it get that far? In an MIT lab, is CommandValid set?",
  ],
};

export const formatMicroseconds = (us: number): string => formatDuration(us / 1000);

/** Returns the description of a message, and its short label in the timeline. */
function describeMessage({ rpc, summary }: MessageRecord): readonly [string, string] {
  const { reply, success, term, prevLogIndex, entryCount, leaderCommit } = summary;
  const result = success ? (rpc === "vote" ? "vote" : "success") : "rejection";
  if (reply) return [`a ${result} in term ${term}`, success ? "yes" : "no"];
  if (rpc === "snapshot") return [`a snapshot through index ${prevLogIndex}`, `${prevLogIndex}`];
  if (rpc !== "append") return [`RequestVote for term ${term}`, ""];
  const next = String(prevLogIndex + 1);
  return [`AppendEntries (nextIndex ${next}, entries ${entryCount}, commit ${leaderCommit})`, next];
}

function stepOf(record: StateRecord | MessageRecord, naming: NodeFormatter): FindingStep {
  const { atUs, nodeId, role, term, end, commitIndex } = record;
  const name = naming.Node(nodeId);
  if (!("summary" in record)) {
    const log = end === null ? "" : `, with last index ${end.index} and commitIndex ${commitIndex}`;
    return { atUs, nodeId, words: richText`${name} is ${role} in term ${term}${log}.` };
  }
  const [text, label] = describeMessage(record);
  const action = record.isSent ? `sends ${text} to` : `receives ${text} from`;
  const words = richText`${name} ${action} ${naming.node(record.peerId)}.`;
  return { atUs, nodeId, words, messageId: record.id, label };
}

export function findingOfStall(stall: Stall, naming: NodeFormatter): Omit<Finding, "line"> {
  const [[promise, section, lessonId], cause] = PROBLEMS[stall.name];
  const records = [...new Set(stall.evidence)].filter((record) => record !== undefined);
  const steps = records.map((each) => stepOf(each, naming)).toSorted((a, b) => a.atUs - b.atUs);
  const nodeIds = [...new Set(records.map(({ nodeId }) => nodeId))];
  const source = records.findLast((record) => record.source !== null)?.source ?? null;
  const text = { sentence: richText`${stall.sentence}`, promise, section, cause, lessonId };
  const atUs = steps.at(-1)?.atUs ?? 0;
  return { kind: "trouble", name: stall.name, atUs, nodeIds, steps, source, ...text };
}
