/** Parses and validates the fields of a `state` event. */
import type { Role, Term } from "@raftarium/raft";
import { parseEntry, splitEntry } from "./entries.ts";
import type { JsonObject } from "./events.ts";
import { integerOf, nodeNameOf } from "./fields.ts";
import type { IndexConventions, PrintedLogChange } from "./index-conventions.ts";
import { SKIP_REASONS, type SkipReason } from "./skips.ts";
import type { ProgramVocabulary } from "./vocabulary.ts";

/** The content of a `state` event. Undefined means that the value was not printed. */
export interface PrintedState {
  readonly role: Role | "stopped" | undefined;
  readonly term: Term | undefined;
  /** The candidate's name, or null for no vote. */
  readonly vote: string | null | undefined;
  /** The commit index in the program's own numbering. */
  readonly commit: number | undefined;
  readonly log: PrintedLogChange;
}

function parseVote(value: unknown): string | null | undefined {
  if (value === null || value === false || value === "") return null;
  const name = nodeNameOf(value)?.replace(/^(?:Some\(|Optional\[)"?(.*?)"?[)\]]$/, "$1");
  if (name === undefined) return undefined;
  return /^(?:none|null|nil|<nil>|undefined|optional\.empty)$/i.test(name) ? null : name;
}

export function parseState(
  event: JsonObject,
  vocabulary: ProgramVocabulary,
  conventions: IndexConventions,
): PrintedState | SkipReason {
  const role = "role" in event ? vocabulary.role(event["role"]) : undefined;
  if (role === null) return SKIP_REASONS.unknownRole;
  const term = "term" in event ? integerOf(event["term"]) : undefined;
  if (term === null || (term ?? 0) < -1) return SKIP_REASONS.noTerm;
  const [commit, first, from] = ["commit", "first", "from"].map((name) =>
    (event[name] ?? null) === null ? undefined : integerOf(event[name]),
  );
  if (commit === null || first === null || from === null) return SKIP_REASONS.badIndex;
  // Go prints an empty slice as null.
  const list = event["log"] === null ? [] : event["log"];
  if (list !== undefined && !Array.isArray(list)) return SKIP_REASONS.badLog;
  const entries = list?.map((entry) => parseEntry(entry, vocabulary)) ?? null;
  const head = list?.length === 1 ? splitEntry(list[0], vocabulary) : null;
  if (head?.term === null && (term ?? 0) > 0) conventions.doubtPlaceholder();
  const isHeadCommitted = commit === entries?.length || (term === 0 && commit === 1);
  const log = conventions.log(first ?? null, from ?? null, entries, isHeadCommitted);
  if (log.entries.some((entry) => entry.term <= 0)) {
    const lacksTerm = list?.some((entry) => splitEntry(entry, vocabulary).term === null);
    return lacksTerm === true ? SKIP_REASONS.badLog : SKIP_REASONS.unusedSlots;
  }
  if (conventions.isPlaceholderRefuted(commit ?? 0)) return SKIP_REASONS.badLog;
  const vote = parseVote(event["vote"]);
  return { role, term: term === undefined ? term : Math.max(0, term), vote, commit, log };
}
