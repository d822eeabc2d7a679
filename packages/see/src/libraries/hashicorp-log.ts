/**
 * Parses the text or JSON logs of hashicorp/raft, which report candidates, votes and leaders. Each
 * file belongs to one node, which is identified by the first of the few lines that name it.
 */
import { isJsonObject, type JsonObject } from "../events.ts";
import { integerOf, nodeNameOf } from "../fields.ts";

interface LogRecord {
  readonly message: string;
  readonly values: Readonly<Record<string, unknown>>;
}

const TEXT = /\[[A-Z]+\]\s+(?:[\w.-]+\.)?raft: ([^:=]+?)(?:: (.*))?$/;
const VALUE = /([\w-]+)=("(?:[^"\\]|\\.)*"|\S*)/g;

function parseLogRecord(line: string): LogRecord | null {
  if (line.startsWith("{")) {
    try {
      const values: unknown = JSON.parse(line);
      if (!isJsonObject(values)) return null;
      const { "@message": message, "@module": from } = values;
      const isRaft = typeof from === "string" && from.endsWith("raft");
      return isRaft && typeof message === "string" ? { message, values } : null;
    } catch {
      return null;
    }
  }
  const [, message, rest = ""] = TEXT.exec(line) ?? [];
  if (message === undefined) return null;
  const values = [...rest.matchAll(VALUE)].map(([, name = "", value = ""]) => [
    name,
    value.startsWith('"') ? value.slice(1, -1) : value,
  ]);
  return { message, values: Object.fromEntries(values) as LogRecord["values"] };
}

const SERVER = /Suffrage:(\w+) ID:(\S+) Address:([^}\s]+)/g;
const NODE = /^Node at (\S+) \[/;

function ownAddressIn({ message, values }: LogRecord): string | null {
  if (!message.startsWith("entering ")) return null;
  const description = nodeNameOf(values["node"] ?? values["follower"] ?? values["leader"]);
  return NODE.exec(description ?? "")?.[1] ?? null;
}

/** Stateful parser for the lines of one node's log file. */
export class HashicorpLogParser {
  #voters: readonly string[] = [];
  /** The id and the address of the node that wrote the file, each null until a line reveals it. */
  #id: string | null = null;
  #address: string | null = null;
  #isStarted = false;
  #term = 0;

  /** Returns the events that a hashicorp/raft log line implies, or null for any other line. */
  read(line: string): readonly JsonObject[] | null {
    if (!line.includes("raft")) return null;
    const record = parseLogRecord(line);
    if (record === null) return null;
    const { message, values } = record;
    const address = ownAddressIn(record);
    if (address !== null && address !== (this.#address ?? address)) return [{ raft: "shared" }];
    this.#address ??= address;
    this.#term = integerOf(values["term"]) ?? this.#term;
    if (message.endsWith("voting for self")) this.#id ??= nodeNameOf(values["id"]);
    const servers = [...(nodeNameOf(values["servers"]) ?? "").matchAll(SERVER)];
    if (servers.length > 0) {
      this.#voters = servers
        .filter(([, suffrage]) => suffrage === "Voter")
        .map(([, , id]) => id ?? "");
    }
    // Lines name a node by its id or by its address, and only some of them give both.
    const aliases = [
      ...servers.map(([, , id, at]) => [id, at]),
      [this.#id, this.#address],
      [values["from"], values["address"]],
      [values["leader-id"], values["leader-address"] ?? values["leader"]],
      [values["last-leader-id"], values["last-leader-addr"]],
    ]
      .filter((pair) => pair.every((name) => nodeNameOf(name) !== null))
      .map(([id, at]) => ({ raft: "alias", node: id, address: at }));
    const node = this.#id ?? this.#address;
    if (node === null) return aliases;
    const events = this.#eventsOf(node, record);
    if (this.#isStarted) return [...aliases, ...events];
    this.#isStarted = true;
    const state = { raft: "state", node, role: "follower", term: 0 };
    return [...aliases, { raft: "start", node }, ...this.#members(node), state, ...events];
  }

  #members(node: string): readonly JsonObject[] {
    return this.#voters.length === 0 ? [] : [{ raft: "members", node, peers: this.#voters }];
  }

  #eventsOf(node: string, { message, values }: LogRecord): readonly JsonObject[] {
    const term = this.#term;
    const from = nodeNameOf(values["from"]) ?? "";
    switch (message) {
      case "initial configuration":
        // The node has started again, and does not log the term that it has recovered.
        return [...this.#members(node), { raft: "state", node, role: "follower", mayBeNew: true }];
      case "entering follower state": {
        const leader = nodeNameOf(values["leader-id"]);
        const state = { raft: "state", node, role: "follower" };
        return leader === null ? [state] : [state, { raft: "follows", node, leader, term }];
      }
      case "entering candidate state":
        return [{ raft: "state", node, role: "pre-candidate" }];
      case "pre-vote successful, starting election":
      case "voting for self":
        return [{ raft: "state", node, role: "candidate", term, vote: node }];
      case "asking for vote":
        return [{ raft: "send", node, to: from, message: { term, candidateId: node } }];
      case "vote granted":
        if (from === node) return [];
        return [
          { raft: "voted", node: from, vote: node, term },
          { raft: "got", node, from, message: { term, voteGranted: true } },
        ];
      case "entering leader state":
        return [{ raft: "state", node, role: "leader", term, vote: node }];
      default:
        return [];
    }
  }
}
