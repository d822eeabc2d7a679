/**
 * Translates a program's names for fields and roles into those of the event format, with built-in
 * synonyms and the user's own mappings.
 */
import type { Role } from "@raftarium/raft";
import { isJsonObject, type JsonObject } from "./events.ts";
import { nodeNameOf, normalizeName } from "./fields.ts";

/** The user's mappings, each from a name in the program to one of `MAPPING_TARGETS`. */
export type NameMappings = Readonly<Record<string, string>>;

/** The fields of messages and entries, each with its synonyms in normalized form. */
const MESSAGE_FIELDS = {
  term: "currentterm leaderterm candidateterm senderterm termnumber",
  candidateId: "candidate",
  leaderId: "leader",
  lastLogIndex: "lastindex candidatelastlogindex",
  lastLogTerm: "lastterm candidatelastlogterm",
  prevLogIndex: "previndex leaderlastlogindex prefixlen prefixlength",
  prevLogTerm: "prevterm leaderlastlogterm prefixterm",
  entries: "logentries logs log ents entry suffix",
  leaderCommit: "leadercommitindex commitindex commit commitlength",
  voteGranted: "granted grant votegrant isvotegranted isgranted voted",
  success: "ok result succeeded successful issuccess succ accepted accept",
  reject: "rejected",
  matchIndex: "ackindex matchedindex acklength",
  lastIncludedIndex: "lastincludeindex lastincludedlogindex snapshotindex lastsnapshotindex",
  lastIncludedTerm: "lastincludeterm lastincludedlogterm snapshotterm lastsnapshotterm",
  preVote: "isprevote",
  type: "kind msgtype messagetype rpc method",
  command: "cmd",
};

const EVENT_FIELDS = {
  node: "nodeid",
  role: "state",
  term: "currentterm",
  vote: "votedfor",
  commit: "commitindex",
  log: "logs entries",
  first: "firstindex",
  message: "msg",
};

const ROLES = new Map<string, Role | "stopped">([
  ["follower", "follower"],
  ["precandidate", "pre-candidate"],
  ["candidate", "candidate"],
  ["leader", "leader"],
  ["learner", "learner"],
  ["dead", "stopped"],
  ["killed", "stopped"],
  ["shutdown", "stopped"],
  ["stopped", "stopped"],
]);

const KINDS = new Map([
  ["sent", "send"],
  ["recv", "got"],
  ["receive", "got"],
  ["received", "got"],
  ["apply", "applied"],
]);

/** Everything that a name can be mapped to. `ignore` marks messages that are not part of Raft. */
export const MAPPING_TARGETS: readonly string[] = [
  ...new Set([...Object.keys(MESSAGE_FIELDS), ...Object.keys(EVENT_FIELDS)]),
  "follower",
  "pre-candidate",
  "candidate",
  "leader",
  "learner",
  "dead",
  "ignore",
];
const NORMALIZED_MEANINGS = new Set(MAPPING_TARGETS.map(normalizeName));

function bySynonym(table: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(table).flatMap(([name, synonyms]) =>
      [name, ...synonyms.split(" ")].map((each) => [normalizeName(each), normalizeName(name)]),
    ),
  );
}

const MESSAGE_SYNONYMS = bySynonym(MESSAGE_FIELDS);
const EVENT_SYNONYMS = bySynonym(EVENT_FIELDS);
const MAPPINGS_MAX = 1000;

/** Returns true if `name` is a recognized message field, as keyed by `Vocabulary.message`. */
export function isMessageField(name: string): boolean {
  return MESSAGE_SYNONYMS.has(name);
}

/** Resolves abbreviations, as in `pre_log_idx`, and then looks for a synonym. */
function respell(name: string): string {
  if (!name.endsWith("idx") && !name.startsWith("pre")) return name;
  const spelled = name.replace(/idx$/, "index").replace(/^pre(?:vious)?log/, "prevlog");
  return MESSAGE_SYNONYMS.get(spelled) ?? spelled;
}

/**
 * Parses mappings such as `ack=success,2=leader`.
 *
 * @throws Error with a message for the user if a mapping is invalid.
 */
export function parseMappings(text: string): NameMappings {
  const pairs = text.split(",").map((pair) => {
    const [name = "", meaning = "", ...more] = pair.split("=");
    if (normalizeName(name) === "" || more.length > 0 || meaning === "") {
      throw new Error(`expected NAME=MEANING, such as ack=success, got '${pair}'`);
    }
    if (!NORMALIZED_MEANINGS.has(normalizeName(meaning))) {
      throw new Error(`expected one of ${MAPPING_TARGETS.join(", ")} after '=', got '${meaning}'`);
    }
    return [name, meaning] as const;
  });
  return Object.fromEntries(pairs);
}

/** Formats mappings as `parseMappings` reads them. */
export function formatMappings(mappings: NameMappings): string {
  return Object.entries(mappings)
    .map((pair) => pair.join("="))
    .join();
}

export class ProgramVocabulary {
  readonly #mappings = new Map<string, string>();

  /** Adds mappings. Returns false if one of them is invalid. */
  add(mappings: unknown): boolean {
    if (!isJsonObject(mappings)) return false;
    return Object.entries(mappings).every(([name, value]) => {
      const meaning = normalizeName(nodeNameOf(value) ?? "");
      const isValid = NORMALIZED_MEANINGS.has(meaning) && this.#mappings.size < MAPPINGS_MAX;
      if (isValid) this.#mappings.set(normalizeName(name), meaning);
      return isValid;
    });
  }

  isIgnored(name: string): boolean {
    return this.#mappings.get(normalizeName(name)) === "ignore";
  }

  /** Returns the event with the documented names for its kind and its fields. */
  event(printed: JsonObject): JsonObject {
    let event = printed;
    const kind = String(printed["raft"]).toLowerCase();
    const raft = KINDS.get(kind) ?? kind;
    if (raft !== printed["raft"]) event = { ...event, raft };
    for (const name of Object.keys(printed)) {
      const normalized = normalizeName(name);
      const meaning = EVENT_SYNONYMS.get(this.#mappings.get(normalized) ?? normalized);
      if (meaning !== undefined && !(meaning in event)) {
        event = { ...event, [meaning]: printed[name] };
      }
    }
    return event;
  }

  /**
   * Returns the fields of a message, keyed by their normalized names in Figure 2. A mapping takes
   * precedence over an exact name, and an exact name over a synonym.
   */
  message(message: JsonObject): ReadonlyMap<string, unknown> {
    const fields = new Map<string, unknown>();
    const mapped: (readonly [string, unknown])[] = [];
    for (const [name, value] of Object.entries(message)) {
      const normalized = normalizeName(name);
      const own = this.#mappings.get(normalized);
      const meaning = MESSAGE_SYNONYMS.get(normalized) ?? respell(normalized);
      if (own !== undefined) mapped.push([own, value]);
      else if (meaning === normalized || !fields.has(meaning)) fields.set(meaning, value);
    }
    for (const [meaning, value] of mapped) fields.set(meaning, value);
    return fields;
  }

  /**
   * Parses a role such as `Leader`, `StateLeader`, `ROLE_LEADER`, `NodeState.LEADER` or
   * `Leader(LeaderState { … })`. Returns null if it is not recognized.
   */
  role(value: unknown): Role | "stopped" | null {
    // Serde prints an enum variant that has data as an object with one key.
    const keys = isJsonObject(value) ? Object.keys(value) : [];
    const text = (keys.length === 1 ? keys[0] : nodeNameOf(value))?.slice(0, 100) ?? "";
    const own = this.#mappings.get(normalizeName(text));
    if (own !== undefined) return ROLES.get(own) ?? null;
    const [path = ""] = text.split(/[({]|: /);
    const name = normalizeName(path.split(/[.:$]/).at(-1) ?? "");
    const bare = name.replaceAll(
      /^(?:raft|node|server)?(?:state|role|status)?|(?:state|role)$/g,
      "",
    );
    return ROLES.get(bare) ?? null;
  }
}
