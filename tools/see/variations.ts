/**
 * Variations in what correct Raft programs print, and in which order. Each one tests an assumption
 * that packages/see/README.md lists for the rules, and must cause no false alarm.
 */

type Message = Readonly<Record<string, unknown>>;

export interface PrintedEvent {
  readonly raft: string;
  readonly node: number;
  readonly message?: Message;
  readonly [field: string]: unknown;
}

export type OutputVariation = (events: readonly PrintedEvent[]) => readonly PrintedEvent[];

const without =
  (...kinds: readonly string[]): OutputVariation =>
  (events) =>
    events.filter(({ raft }) => !kinds.includes(raft));

/** Returns one state event that has the effect of two. */
function mergeStates(earlier: PrintedEvent, later: PrintedEvent): PrintedEvent {
  if (!Array.isArray(earlier["log"])) return later;
  const log = earlier["log"] as readonly unknown[];
  const [from, first] = [Number(earlier["from"]), Number(later["first"])];
  const laterFrom = Number(later["from"] ?? from + log.length);
  if (laterFrom <= from || (laterFrom <= first && "log" in later)) return { from, log, ...later };
  const joined = [...log.slice(0, laterFrom - from), ...((later["log"] as unknown[]) ?? [])];
  return { ...later, from: Math.max(from, first), log: joined.slice(Math.max(0, first - from)) };
}

/** Delays each state until its node prints an event for which `isDue` holds, and merges states. */
function delayStates(isDue: (event: PrintedEvent) => boolean): OutputVariation {
  return (events) => {
    const result: PrintedEvent[] = [];
    const held = new Map<number, PrintedEvent>();
    const started = new Set<number>();
    const release = (node: number, us: unknown): void => {
      const state = held.get(node);
      if (state !== undefined) result.push({ ...state, us });
      held.delete(node);
    };
    for (const event of events) {
      const { raft, node, us } = event;
      if (raft === "start") started.add(node);
      if (raft === "state" && !started.delete(node)) {
        const earlier = held.get(node);
        held.set(node, earlier === undefined ? event : mergeStates(earlier, event));
        continue;
      }
      if (raft === "stop" || raft === "start" || isDue(event)) release(node, us);
      // A peer can receive a message only after its sender has finished the step.
      if (raft === "got" && isDue(event)) release(Number(event["from"]), us);
      result.push(event);
    }
    return result;
  };
}

/**
 * Merges the state event in which a node becomes leader with the node's earlier state events, back
 * to its last log change.
 */
const electionsShowEarlierChanges: OutputVariation = (events) => {
  const result: (PrintedEvent | null)[] = [...events];
  /**
   * For each node, the positions of the state events to merge if it becomes leader: its last one
   * with a log, and those after it.
   */
  const positions = new Map<number, number[]>();
  const started = new Set<number>();
  for (const [at, event] of events.entries()) {
    const { raft, node } = event;
    if (raft === "start") started.add(node);
    if (raft !== "state") continue;
    if (started.delete(node)) positions.delete(node);
    else if (event["role"] === "leader") {
      const earlier = positions.get(node) ?? [];
      result[at] = [...earlier.map((other) => events[other]!), event].reduce(mergeStates);
      for (const other of earlier) result[other] = null;
      positions.delete(node);
    } else if ("log" in event) positions.set(node, [at]);
    else positions.get(node)?.push(at);
  }
  return result.filter((event) => event !== null);
};

/** Gives each vote reply the term that the voter had before the request. */
const earlierTermInVoteReplies: OutputVariation = (events) => {
  const terms = new Map<number, number>();
  /** The voter's earlier term, by voter, candidate and the real term of the reply. */
  const earlier = new Map<string, number>();
  return events.map((event) => {
    const { raft, node, message } = event;
    if (raft === "state") terms.set(node, Number(event["term"]));
    if (message === undefined || message["preVote"] !== false) return event;
    const isVoter = (raft === "send") === "voteGranted" in message;
    const peer = Number(event["to"] ?? event["from"]);
    const key = `${isVoter ? node : peer} ${isVoter ? peer : node} ${Number(message["term"])}`;
    if (raft === "got" && isVoter && !earlier.has(key)) earlier.set(key, terms.get(node) ?? 0);
    if (message["voteGranted"] !== true) return event;
    return { ...event, message: { ...message, term: earlier.get(key) ?? message["term"] } };
  });
};

/**
 * Makes each stopped instance start an election that a peer receives, but that the node's next
 * instance knows nothing about.
 */
const stoppedInstancesAreHeard: OutputVariation = (events) => {
  const states = new Map<number, PrintedEvent>();
  return events.flatMap((event) => {
    const { raft, node, us } = event;
    if (raft === "state") states.set(node, event);
    const state = states.get(node);
    const peer = states.keys().find((other) => other !== node);
    if (raft !== "stop" || state === undefined || peer === undefined) return [event];
    const term = Number(state["term"]) + 1;
    const message = { term, candidateId: node };
    return [
      event,
      { raft: "state", node, us, role: "candidate", term, vote: node },
      { raft: "send", node, us, to: peer, message },
      { raft: "got", node: peer, us, from: node, message },
    ];
  });
};

/** Converts a message to the struct of etcd-io/raft, whose encoding omits zero values. */
function toRaftpb(message: Message, from: unknown, to: unknown): Message | null {
  const { term, preVote, success, voteGranted, entries, leaderCommit: commit } = message;
  const voteType = preVote === true ? 17 : 5;
  const fields = ((): Message | null => {
    if ("candidateId" in message) {
      return { type: voteType, index: message["lastLogIndex"], logTerm: message["lastLogTerm"] };
    }
    if (voteGranted !== undefined) return { type: voteType + 1, reject: voteGranted === false };
    if (entries !== undefined) {
      const position = { index: message["prevLogIndex"], logTerm: message["prevLogTerm"] };
      return { type: 3, ...position, entries, commit };
    }
    if ("lastIncludedIndex" in message) {
      const metadata = { index: message["lastIncludedIndex"], term: message["lastIncludedTerm"] };
      return { type: 7, snapshot: { metadata } };
    }
    if ("matchIndex" in message)
      return { type: 4, index: message["matchIndex"], reject: success === false };
    return null;
  })();
  if (fields === null || term === 0) return null;
  const all = Object.entries({ ...fields, from, to, term });
  return Object.fromEntries(all.filter(([, value]) => value !== 0 && value !== false));
}

const raftpbMessages: OutputVariation = (events) =>
  events.flatMap((event) => {
    const { node, message, from = node, to = node } = event;
    if (message === undefined) return [event];
    const converted = toRaftpb(message, from, to);
    return converted === null ? [] : [{ ...event, message: converted }];
  });

export const OUTPUT_VARIATIONS: Readonly<Record<string, OutputVariation>> = {
  "everything is printed": (events) => events,
  "states follow the messages that they cause": delayStates(({ raft }) => raft === "got"),
  "one state covers all changes since the last send": delayStates(({ raft }) => raft === "send"),
  "one state shows both an election and the log changes before it": electionsShowEarlierChanges,
  "vote replies carry the voter's earlier term": earlierTermInVoteReplies,
  "stopped instances are heard": stoppedInstancesAreHeard,
  "stops are not printed": without("stop"),
  "only senders print messages": without("got"),
  "only receivers print messages": without("send"),
  "no messages are printed": without("send", "got"),
  "replies are not printed": (events) =>
    events.filter(({ message = {} }) => !("success" in message || "voteGranted" in message)),
  "one node prints nothing": (events) => events.filter(({ node }) => node !== 2),
  "votes are not printed": (events) => events.map(({ vote: _, ...event }) => event),
  "there are no timestamps": (events) => events.map(({ us: _, ...event }) => event),
  "messages have the struct of etcd-io/raft": raftpbMessages,
};

/** Returns the timestamp that a node prints at a true time. */
type Clock = (us: number, node: number) => number | undefined;

export const CLOCKS: Readonly<Record<string, Clock>> = {
  shared: (us) => us,
  offset: (us, node) => us + (node % 3) ** 8 * 4000,
  drifting: (us, node) => us * (0.99 + (node % 3) / 100),
  absent: () => undefined,
};

/** Returns one file for each node. */
export function splitByNode(
  events: readonly PrintedEvent[],
  clock: Clock,
): readonly (readonly PrintedEvent[])[] {
  const own = events.filter(({ raft }) => raft !== "run");
  const timed = own.map((event) => ({ ...event, us: clock(Number(event["us"]), event.node) }));
  const nodeIds = [...new Set(own.map(({ node }) => node))];
  return nodeIds.map((nodeId) => timed.filter(({ node }) => node === nodeId));
}
