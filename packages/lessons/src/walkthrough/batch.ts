/** Describes the steps of a definition's command, which the leader runs before it appends the outcome. */
import { pluralize } from "@raftarium/bytes";
import {
  IGNORED_BATCH_REASON,
  formatBatchCommand,
  formatChanges,
  formatCommandOutcome,
  sentences,
  type ReplaySubject,
} from "@raftarium/narration";
import { isSkippedCommand, type BatchCommandView, type EntryView } from "@raftarium/observer";
import type { LogIndex } from "@raftarium/raft";
import type { Decision } from "../rules/decision.ts";
import { mark } from "../rules/evidence.ts";
import { describeAppend } from "../rules/state-changes.ts";
import { applyDecision } from "./apply.ts";
import { decided, type Moment, type Selector, type TimedDecision } from "./decision.ts";
import { FollowedEntry } from "./entry.ts";

/** The changes are unknown if the entry's view does not list the command. */
type CommandOutcome = Pick<BatchCommandView, "returned" | "error"> | BatchCommandView;

/** @param command is undefined if its outcome is unknown */
function describeRun(name: string, command: CommandOutcome | undefined): Decision {
  const action = `runs apply for ${name}`;
  const reason =
    ". The leader does that on its own copy of the state, before it appends the outcome";
  if (command === undefined) {
    const note = "The outcome is unknown, because the recording lacks it.";
    return { action, reason, note, mark: mark("outcome unknown") };
  }
  const isListed = "changes" in command;
  if (isListed && isSkippedCommand(command)) {
    return {
      action: `does not run ${name}`,
      reason: ", because it is a duplicate or its session has expired",
      rule: "deduplicate",
      mark: mark("skipped it"),
    };
  }
  if (isListed && command.isFailedAttempt === true) {
    const note = sentences(`The attempt ${formatCommandOutcome(command)}`, formatChanges(command));
    return {
      action: "records a failed attempt of a job",
      reason: ", and does not run its command",
      note: note.join(" "),
      mark: mark("attempt failed", "no"),
    };
  }
  const isRejected = command.error !== undefined;
  const changes = isListed ? formatChanges(command) : "The recording lacks its changes";
  return {
    // The entry does not say whether apply has run, or whether the error is its own.
    action: isRejected ? `rejects ${name}` : action,
    reason: isRejected
      ? ". The leader tries it on its own copy of the state, before it appends the outcome"
      : reason,
    note: sentences(`The command ${formatCommandOutcome(command)}`, changes).join(" "),
    mark: isRejected ? mark("rejected it", "no") : mark("ran it"),
  };
}

/** Names the commands that share an entry, or returns undefined if it has only one. */
function formatSharing(entry: EntryView | undefined): string | undefined {
  const { count = 1, commands = [] } = entry?.intent?.batch ?? {};
  if (count === 0) return "The batch is large, so this entry is only the last of its parts.";
  if (count === 1) return undefined;
  const rest = count > commands.length ? `; and ${count - commands.length} more` : "";
  const list = commands.map(formatBatchCommand).join("; ");
  return `It shares the entry with ${pluralize(count - 1, "other command")}. The entry has ${list}${rest}.`;
}

/** Returns the run of a command and the append of its entry, which a leader reports at one moment. */
export function describeRunAndAppend(
  moment: Moment,
  name: string,
  command: BatchCommandView | undefined,
  position: Pick<EntryView, "index" | "term">,
): readonly TimedDecision[] {
  const { nodeId, body, before, view } = moment;
  const entries = body.kind === "log-appended" ? body.entries : [];
  const note = formatSharing(entries.find(({ index }) => index === position.index));
  const nodes = view.nodes.map((node) => (node.nodeId === nodeId ? before : node));
  return [
    ...decided({ ...moment, view: { ...view, nodes } }, describeRun(name, command)),
    ...decided(moment, { ...describeAppend(nodeId, "the outcome", position), note }),
  ];
}

/** Adds to the application of an entry that the node does not run the command again. */
export function withStoredOutcome(
  applied: Decision,
  command: CommandOutcome | undefined,
): Decision {
  const note =
    command === undefined
      ? "No node runs apply again, because the entry stores the outcome."
      : command.error === undefined
        ? "No node runs apply again. Each makes the changes that the entry stores."
        : "The entry stores the command's error, so the state does not change.";
  return applied.rule === "apply" ? { ...applied, note } : applied;
}

/** Returns true if the moment's node reports that it has applied the entry without any effect. */
export function isSkippedAt({ body }: Moment, index: LogIndex): boolean {
  return body.kind === "applied" && body.skipped?.indexes.includes(index) === true;
}

export function describeIgnoredBatch({ nodeId }: Moment, index: LogIndex): Decision {
  return {
    action: `ignores entry ${index}`,
    reason: `, as every node does, because ${IGNORED_BATCH_REASON}`,
    mark: mark(`ignored entry ${index}`, "no"),
    entries: [{ nodeId, index }],
  };
}

/** Follows the entry in which a timer has fired, from the leader's run until it is applied. */
export function timerSelector(subject: Extract<ReplaySubject, { kind: "timer" }>): Selector {
  const { key, index, term } = subject;
  let entry: FollowedEntry | null = null;
  let name = "the due timer's command";
  let listed: BatchCommandView | undefined;
  let fired: CommandOutcome | undefined;
  let isApplied = false;
  // An entry's view lists only its first commands, and one timer may fire twice in an entry.
  const findOutcome = (): CommandOutcome | undefined =>
    fired && listed?.error !== fired.error ? fired : (listed ?? fired);
  return {
    // The leader reports the timer only when it applies the entry, after the step of its run.
    prune: (decisions) =>
      decisions.map((each, at) =>
        at === 0 ? { ...each, ...describeRun(name, findOutcome()) } : each,
      ),
    take(moment) {
      const { body, before } = moment;
      if (body.kind === "timer-fired" && body.index === index && body.key === key) {
        fired = body.error === "" ? { returned: body.returned } : { error: body.error };
        if (body.isJob === true) name = "the command that completes the job";
      }
      if (entry === null) {
        const isLeader = before.role === "leader" && before.term === term;
        if (!isLeader || body.kind !== "log-appended") return [];
        if (!body.entries.some((each) => each.index >= index)) return [];
        const { batch } = body.entries.find((each) => each.index === index)?.intent ?? {};
        listed = batch?.commands.findLast(({ timerKey }) => timerKey === key);
        entry = new FollowedEntry(index, term);
        return describeRunAndAppend(moment, name, listed, subject);
      }
      if (entry.fate !== "committed") return decided(moment, entry.take(moment));
      const applied = isApplied ? null : applyDecision(moment, index);
      isApplied ||= applied !== null;
      return decided(moment, applied && withStoredOutcome(applied, findOutcome()));
    },
  };
}
