/**
 * Checks computed answers against a search of all runs on small logs. The real core decides every
 * vote and every append; the search shares no rule with the code that it checks.
 *
 * A state is the logs at the end of a term. In the next term, any node may campaign. A winner appends
 * any number of entries, and each follower receives any prefix of its log.
 */
import {
  solveQuestion,
  UncertainAnswerError,
  type Log,
  type Logs,
  type Question,
  type SolvedQuestion,
} from "../../../packages/lessons/src/questions/index.ts";
import type { Message } from "../../../packages/raft/src/index.ts";
import { append, vote } from "../../../packages/raft/src/testing/messages.ts";
import {
  Driver,
  logOf,
  optionsFor,
  recovered,
  voters,
} from "../../../packages/raft/test/driver.ts";

const TERM = 50;

function memoized<Args extends unknown[], Result>(
  compute: (...args: Args) => Result,
): (...args: Args) => Result {
  const known = new Map<string, Result>();
  return (...args) => {
    const key = args.join("|");
    if (!known.has(key)) known.set(key, compute(...args));
    return known.get(key)!;
  };
}

const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from + 1 }, (_, at) => from + at);

function coreOf(id: number, log: Log, nodeCount = 3): Driver {
  const initialConfiguration = voters(...range(1, nodeCount));
  return new Driver(
    optionsFor(id, { initialConfiguration, recovered: recovered(TERM - 1, logOf(...log)) }),
  );
}

function firstMessageOf(core: Driver, input: Parameters<Driver["step"]>[0]): Message {
  return core.step(input).find((effect) => effect.kind === "send")!.message;
}

const grants = memoized((voter: Log, candidate: Log): boolean => {
  const message = firstMessageOf(coreOf(1, candidate), { kind: "campaign" });
  const reply = firstMessageOf(coreOf(2, voter), { kind: "message", from: 1, message });
  return reply.type === "request-vote-response" && reply.voteGranted;
});

const isElectedWith = memoized((otherVotes: number, nodeCount: number): boolean => {
  const core = coreOf(1, [], nodeCount);
  core.step({ kind: "campaign" });
  for (const from of range(2, otherVotes + 1))
    core.step({ kind: "message", from, message: vote(TERM, true) });
  return core.raft.status().role === "leader";
});

function wins(logs: Logs, at: number, downAt = -1): boolean {
  const others = logs.filter(
    (log, each) => each !== at && each !== downAt && grants(log, logs[at]!),
  );
  return isElectedWith(others.length, logs.length);
}

/** Returns a follower's log after a request with the entries of `sent` after `prev`, or null if it rejects. */
const receive = memoized((log: Log, sent: Log, prev: number): Log | null => {
  const core = coreOf(2, log);
  const message = append(TERM, [prev, sent[prev - 1] ?? 0], logOf(...sent).slice(prev));
  const reply = firstMessageOf(core, { kind: "message", from: 1, message });
  if (reply.type !== "append-entries-response" || !reply.success) return null;
  return core.raft.entries(1, core.raft.status().lastIndex).map(({ term }) => term);
});

const outcomesOf = memoized((log: Log, leader: Log): Logs => {
  const all = range(0, leader.length).map((length) => receive(log, leader.slice(0, length), 0)!);
  return [...new Map(all.map((each) => [each.join(), each])).values()];
});

/** Identifies a state regardless of the order of its nodes. */
const keyOf = (logs: Logs): string =>
  logs
    .map((log) => log.join(""))
    .toSorted()
    .join("_");

function combinations(options: readonly Logs[]): Logs[] {
  return options.reduce<Logs[]>(
    (states, logs) => {
      const all = states.flatMap((state) => logs.map((log) => [...state, log]));
      return [...new Map(all.map((each) => [keyOf(each), each])).values()];
    },
    [[]],
  );
}

/** A leader may append nothing, as in the paper or if it crashes before its no-op is durable. */
function successorsOf(logs: Logs, term: number, addedMax: (log: Log) => number): Logs[] {
  return logs.flatMap((own, at) => {
    if (!wins(logs, at) || logs.findIndex((log) => log.join() === own.join()) < at) return [];
    return range(0, addedMax(own)).flatMap((count) => {
      const leader = [...own, ...range(1, count).map(() => term)];
      return combinations(
        logs.map((log, each) => (each === at ? [leader] : outcomesOf(log, leader))),
      );
    });
  });
}

const entriesOf = (log: Log): string[] =>
  log.map((term, at) => `The entry at index ${at + 1} (term ${term}) is safe`);

function common(lists: readonly (readonly string[])[]): readonly string[] {
  return lists.reduce((kept, list) => kept.filter((entry) => list.includes(entry)));
}

const survivorCache = new Map<string, readonly string[]>();

/** Returns the entries that every leader of the next `elections` elections has. */
function survivorsOf(logs: Logs, elections: number): readonly string[] {
  const key = `${keyOf(logs)} ${elections}`;
  const known = survivorCache.get(key);
  if (known !== undefined) return known;
  let found = common(logs.filter((_, at) => wins(logs, at)).map(entriesOf));
  // No leader can lack an entry that every node has.
  if (elections > 1 && found.length > common(logs.map(entriesOf)).length) {
    const next = successorsOf(logs, Math.max(...logs.flat()) + 1, () => 1);
    found = common([found, ...next.map((each) => survivorsOf(each, elections - 1))]);
  }
  survivorCache.set(key, found);
  return found;
}

export interface Bounds {
  readonly nodeCount: number;
  readonly termMax: number;
  readonly lengthMax: number;
  /** The number of future elections that an entry must survive. */
  readonly elections: number;
}

/**
 * Returns every state that a run reaches, and those that it reaches without going beyond the
 * state's latest term.
 */
function reachableStates({ nodeCount, termMax, lengthMax }: Bounds) {
  const empty = range(1, nodeCount).map(() => []);
  const all = new Map<string, Logs>([[keyOf(empty), empty]]);
  const found = new Map(all);
  for (const term of range(1, termMax)) {
    for (const logs of Array.from(all.values())) {
      for (const next of successorsOf(logs, term, (log) => lengthMax - log.length)) {
        all.set(keyOf(next), next);
        if (next.some((log) => log.includes(term))) found.set(keyOf(next), next);
      }
    }
  }
  // Any number of later leaders append nothing. The iterator also visits the states that they add.
  for (const logs of all.values()) {
    for (const next of successorsOf(logs, termMax + 1, () => 0)) all.set(keyOf(next), next);
  }
  return { all, byLatestTerm: found };
}

export class AnswerChecker {
  readonly mismatches: string[] = [];
  /** The number of questions of each kind that were checked, and that were refused as uncertain. */
  readonly checked: Record<string, number> = {};
  readonly refused: Record<string, number> = {};

  #check(
    question: Question,
    expected: (part: SolvedQuestion["parts"][number]) => boolean | string,
  ): void {
    const { kind } = question;
    try {
      for (const part of solveQuestion(question).parts) {
        const value = expected(part);
        const computed = typeof value === "string" ? part.accepted[0] : part.accepted[0] === "yes";
        if (computed !== value)
          this.mismatches.push(`${JSON.stringify(question)}: ${part.verdict}`);
      }
      this.checked[kind] = (this.checked[kind] ?? 0) + 1;
    } catch (error) {
      if (!(error instanceof UncertainAnswerError)) throw error;
      this.refused[kind] = (this.refused[kind] ?? 0) + 1;
    }
  }

  checkSafeEntries(logs: Logs, elections: number): void {
    this.#check({ kind: "safe-entries", logs }, ({ choices }) =>
      survivorsOf(logs, elections).includes(choices[0]!.name),
    );
  }

  #checkAppends(logs: Logs, senderId: number, leader: Pick<Question, "leaderTerm"> = {}): void {
    const noOp = "leaderTerm" in leader ? [] : [Math.max(0, ...logs.flat()) + 1];
    const own = [...logs[senderId - 1]!, ...noOp];
    for (const prevLogIndex of range(0, own.length)) {
      for (const entryCount of range(0, own.length - prevLogIndex)) {
        this.#check(
          { kind: "append-entries", logs, senderId, prevLogIndex, entryCount, ...leader },
          ({ nodeId }) => {
            const log = logs[nodeId! - 1]!;
            const after = receive(log, own.slice(0, prevLogIndex + entryCount), prevLogIndex);
            if (after === null) return "rejects";
            if (log.some((term, at) => after[at] !== term)) return "overwrites";
            return after.length > log.length ? "appends" : "only accepts";
          },
        );
      }
    }
  }

  #checkPair(sender: Log, receiver: Log): void {
    const logs = [sender, receiver];
    this.#check({ kind: "request-vote", logs }, () => grants(receiver, sender));
    this.#checkAppends(logs, 1);
    const isCurrent = sender.length > 0 && grants(receiver, sender);
    this.#checkAppends(logs, 1, { leaderTerm: isCurrent ? sender.at(-1)! : TERM });
  }

  checkAll(bounds: Bounds): this {
    const { nodeCount, termMax, lengthMax, elections } = bounds;
    const { all, byLatestTerm } = reachableStates(bounds);
    const pairs = new Set<string>();
    // A question that calls any of these states impossible throws.
    for (const logs of all.values()) {
      logs.forEach((log, at) =>
        logs.slice(0, at).forEach((other) => pairs.add(keyOf([log, other]))),
      );
      if (logs.flat().length === 0) continue;
      this.checkSafeEntries(logs, elections);
      this.#check({ kind: "next-leader", logs }, ({ nodeId }) => wins(logs, nodeId! - 1));
      logs.forEach((own, at) => {
        this.#check({ kind: "next-leader", logs, down: [at + 1] }, ({ nodeId }) =>
          wins(logs, nodeId! - 1, at),
        );
        this.#check({ kind: "request-vote", logs, senderId: at + 1 }, ({ nodeId }) =>
          grants(logs[nodeId! - 1]!, own),
        );
        if (wins(logs, at)) this.#checkAppends(logs, at + 1);
      });
    }
    const everyLog: Log[] = [[]];
    for (const log of everyLog) {
      if (log.length < lengthMax) everyLog.push(...range(1, termMax).map((term) => [...log, term]));
    }
    const occurring = everyLog.filter((log) => pairs.has(keyOf([log, []])));
    for (const log of everyLog) {
      this.#check({ kind: "possible-alone", logs: [log] }, () => occurring.includes(log));
      for (const leader of occurring) {
        if (pairs.has(keyOf([leader, log]))) this.#checkPair(leader, log);
        this.#check({ kind: "possible-followers", logs: [leader, log] }, () =>
          pairs.has(keyOf([leader, log])),
        );
      }
    }
    for (const logs of combinations(range(1, nodeCount).map(() => occurring)))
      this.#check({ kind: "possible-logs", logs }, () => byLatestTerm.has(keyOf(logs)));
    return this;
  }
}
