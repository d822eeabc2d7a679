/** Collects the client history of a run, and checks it for linearizability when the run ends. */
import {
  checkLinearizable,
  describeAction,
  type Action,
  type Operation,
} from "@raftarium/linearizability";
import { richText } from "@raftarium/narration";
import type { ViolationExplanation } from "../explain/causes.ts";
import type { JsonObject } from "../events.ts";
import { booleanOf, nodeNameOf, canonicalCommandText } from "../fields.ts";
import type { Proof } from "../rules/absences.ts";
import { SKIP_REASONS, type SkipReason } from "../skips.ts";

/** Limit on the history's length. Checking a longer history could take minutes. */
export const HISTORY_OPERATIONS_MAX = 20_000;
/**
 * Number of states that the linearizability search may visit. Visiting this many takes one or two
 * seconds.
 */
const BUDGET = 200_000;

interface PendingCall {
  readonly client: number;
  readonly fields: JsonObject;
  readonly call: number;
  /** The source that has the call, or null if another has its response. */
  readonly source: number | null;
}

type PrintedOperation = Operation & Pick<PendingCall, "source">;

function valueOf(value: unknown): string | null {
  return value === null || value === undefined ? null : canonicalCommandText(value);
}

/**
 * Parses the action of a call, or returns null if the checker does not support it. A response may
 * have any `value`, such as "OK" or the previous one, which counts only for a get.
 */
function parseAction(request: JsonObject, response: JsonObject): Action | null {
  const key = canonicalCommandText(request["key"]);
  const value = valueOf(request["value"]);
  switch (request["op"]) {
    case "put":
      return value === null ? null : { kind: "put", key, value };
    case "get":
      return { kind: "get", key, value: valueOf(response["value"]) };
    case "delete":
      return { kind: "delete", key };
    case "cas": {
      const expected = valueOf(request["expected"]);
      const swapped = booleanOf(response["swapped"]);
      return value === null ? null : { kind: "cas", key, expected, value, swapped };
    }
    default:
      return null;
  }
}

/** Reads "" as an absent value, which Go's maps return for one, unless a client has written it. */
function readEmptyAsAbsent(history: readonly PrintedOperation[]): readonly PrintedOperation[] {
  const empty = valueOf("");
  const writesEmpty = ({ action }: Operation): boolean =>
    (action.kind === "put" || action.kind === "cas") && action.value === empty;
  if (history.some(writesEmpty)) return history;
  return history.map((operation) => {
    const { action } = operation;
    if (action.kind === "get" && action.value === empty)
      return { ...operation, action: { ...action, value: null } };
    if (action.kind === "cas" && action.expected === empty && action.swapped !== false)
      return { ...operation, action: { ...action, expected: null } };
    return operation;
  });
}

export class ClientHistory {
  readonly #clients = new Map<string, number>();
  /** Pending calls, keyed by client name and by the call id that concurrent calls carry. */
  readonly #open = new Map<string, PendingCall>();
  readonly #done: PrintedOperation[] = [];
  /** False once an event was skipped. The missing operation could explain any response. */
  #isComplete = true;
  /** True once a get's response has had a `value`, so that a missing one means an absent key. */
  #printsValues = false;

  /** True if there are calls, but no response that the check could refute. */
  get lacksResponses(): boolean {
    return this.#clients.size > 0 && !this.#done.some(({ outcome }) => outcome === "ok");
  }

  /** Records a `call` or `return` event. Returns the reason for skipping it, or null. */
  take(event: JsonObject, atUs: number, source: number): SkipReason | null {
    const skip = this.#take(event, atUs, source);
    this.#isComplete &&= skip === null;
    return skip;
  }

  #take(event: JsonObject, atUs: number, source: number): SkipReason | null {
    const name = nodeNameOf(event["client"]);
    if (name === null) return SKIP_REASONS.noClient;
    if (this.#done.length + this.#open.size >= HISTORY_OPERATIONS_MAX)
      return SKIP_REASONS.longHistory;
    const key = `${name} ${nodeNameOf(event["id"]) ?? ""}`;
    if (event["raft"] === "call") {
      const client = this.#clients.get(name) ?? this.#clients.size + 1;
      this.#clients.set(name, client);
      this.#finish(this.#open.get(key), {}, null);
      this.#open.set(key, { client, fields: event, call: atUs, source });
      return parseAction(event, {}) === null ? SKIP_REASONS.unknownCall : null;
    }
    const pending = this.#open.get(key);
    if (pending === undefined) return SKIP_REASONS.unmatchedReturn;
    this.#open.delete(key);
    this.#printsValues ||= pending.fields["op"] === "get" && "value" in event;
    this.#finish(pending.source === source ? pending : { ...pending, source: null }, event, atUs);
    const done = this.#done.at(-1);
    const lacksResult =
      done?.outcome === "ok" && done.action.kind === "cas" && done.action.swapped === null;
    return lacksResult ? SKIP_REASONS.unknownSwap : null;
  }

  #finish(pending: PendingCall | undefined, response: JsonObject, returnedUs: number | null): void {
    if (pending === undefined) return;
    const { client, fields, call, source } = pending;
    const action = parseAction(fields, response);
    const printed = response["outcome"] ?? "ok";
    const isKnown = returnedUs !== null && (printed === "ok" || printed === "fail");
    const outcome = isKnown ? printed : "unknown";
    if (action !== null)
      this.#done.push({ client, action, call, return: returnedUs, outcome, source });
  }

  /** Returns the violation, the reason why the check is inconclusive, or null if it finds nothing. */
  check():
    | (ViolationExplanation & { readonly atUs: number; readonly proof: () => Proof })
    | SkipReason
    | null {
    for (const pending of this.#open.values()) this.#finish(pending, {}, null);
    this.#open.clear();
    if (this.#done.length === 0 || !this.#isComplete) return null;
    const operations = readEmptyAsAbsent(this.#done);
    const { verdict, sentence, window } = checkLinearizable(operations, { budget: BUDGET });
    if (verdict !== "illegal") return verdict === "unknown" ? SKIP_REASONS.longHistory : null;
    const hasReads = operations.some(
      ({ action, outcome }) => action.kind === "get" && outcome === "ok",
    );
    if (hasReads && !this.#printsValues) return SKIP_REASONS.unknownRead;
    const atUs = Math.max(...window.map((operation) => operation.return ?? operation.call));
    const proof = this.#isIllegalInEveryOrder(operations) ? "proven" : "suggested";
    return {
      atUs,
      proof: () => proof,
      sentence: richText`${sentence}.`,
      steps: window.map(({ client, action, call }) => ({
        atUs: call,
        nodeId: 0,
        words: richText`Client ${this.#nodeNameOf(client)}: ${describeAction(action)}.`,
      })),
      section: "8",
      cause:
        "Does the leader serve a read before confirming its leadership, or acknowledge a write before it is committed?",
      lessonId: "a-stale-read",
    };
  }

  /** Orders only the operations of one source at a time, and lets all others overlap them. */
  #isIllegalInEveryOrder(operations: readonly PrintedOperation[]): boolean {
    const sources = new Set(operations.map(({ source }) => source));
    if (sources.size === 1 && !sources.has(null)) return true;
    return [...sources].some((ordered) => {
      const history = operations.map((each) =>
        each.source === ordered && ordered !== null
          ? each
          : { ...each, call: 0, return: each.return && Number.MAX_SAFE_INTEGER },
      );
      return checkLinearizable(history, { budget: BUDGET }).verdict === "illegal";
    });
  }

  #nodeNameOf(client: number): string {
    return [...this.#clients].find(([, id]) => id === client)?.[0] ?? String(client);
  }
}
