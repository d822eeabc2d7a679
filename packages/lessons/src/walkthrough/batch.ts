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

/** @param command is undefined if its entry does not list it */
function describeRun(name: string, command: BatchCommandView | undefined): Decision {
  if (command !== undefined && isSkippedCommand(command)) {
    return {
      action: `does not run ${name}`,
      reason: ", because it is a duplicate or its session has expired",
      rule: "deduplicate",
      mark: mark("skipped it"),
    };
  }
  const hasThrown = command?.error !== undefined;
  return {
    action: `runs apply for ${name}${hasThrown ? ", which throws" : ""}`,
    reason: ". The leader does that on its own copy of the state, before it appends the outcome",
    note:
      command &&
      sentences(`The command ${formatCommandOutcome(command)}`, formatChanges(command)).join(" "),
    mark: hasThrown ? mark("rejected it", "no") : mark("ran it"),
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
  command: BatchCommandView | undefined,
): Decision {
  const note =
    command?.error === undefined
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
  let command: BatchCommandView | undefined;
  let isApplied = false;
  return {
    take(moment) {
      const { body, before } = moment;
      if (entry === null) {
        const isLeader = before.role === "leader" && before.term === term;
        if (!isLeader || body.kind !== "log-appended") return [];
        if (!body.entries.some((each) => each.index >= index)) return [];
        const { batch } = body.entries.find((each) => each.index === index)?.intent ?? {};
        command = batch?.commands.find(({ timerKey }) => timerKey === key);
        entry = new FollowedEntry(index, term);
        return describeRunAndAppend(moment, "the due timer's command", command, subject);
      }
      if (entry.fate !== "committed") return decided(moment, entry.take(moment));
      const applied = isApplied ? null : applyDecision(moment, index);
      isApplied ||= applied !== null;
      return decided(moment, applied && withStoredOutcome(applied, command));
    },
  };
}
