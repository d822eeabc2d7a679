/**
 * Groups client connections into programs by user agent and host. One program may have a connection
 * to each node.
 */
import {
  isFromWebUi,
  clientById,
  type ClientState,
  type ClientView,
  type ClusterView,
  type LeaseView,
  type LockContender,
  type WatchDeliveryView,
  type RequestView,
} from "@raftarium/observer";

export interface ProgramName {
  readonly name: string;
  /** The program's language. Empty if it is unknown or already part of the name. */
  readonly language: string;
  /**
   * True if the program named itself. Otherwise the name is generic and may be shared by other
   * programs.
   */
  readonly isNamed: boolean;
}

/**
 * The user agent prefixes of client libraries, with their languages. A program may put its own name
 * before them.
 */
const LIBRARIES: readonly (readonly [string, string])[] = [
  ["grpc-go", "Go"],
  ["grpc-node-js", "Node.js"],
  ["connect-es", "Node.js"],
  ["grpc-java", "Java"],
  ["grpc-python", "Python"],
  ["python", "Python"],
  ["grpc-dotnet", ".NET"],
  ["tonic", "Rust"],
  ["grpc-c", ""],
];

/**
 * Returns true for a general-purpose runtime, whose executable name does not identify the program.
 */
function isRuntime(command: string): boolean {
  return command === "node" || command === "java" || command.startsWith("python");
}

function languageOf(token: string): string | undefined {
  // This is the whole user agent of Node.js's `fetch`.
  if (token === "node") return "Node.js";
  return LIBRARIES.find(([library]) => token.toLowerCase().startsWith(library))?.[1];
}

/**
 * Derives a program's name and language from its user agent. For example, `orders grpc-go/1.79.1`
 * is "orders" in Go.
 */
export function programName({ agent }: ClientView): ProgramName {
  const tokens = agent.split(" ").filter((token) => token !== "");
  const language =
    tokens.map(languageOf).find((known) => known !== undefined && known !== "") ?? "";
  const [first = ""] = tokens;
  if (first !== "" && languageOf(first) === undefined) {
    const [name = first] = first.split("/");
    // The command-line client sends its former name.
    return { name: name === "raft-client" ? "raftarium client" : name, language, isNamed: true };
  }
  const name = language === "" ? "A program" : `A ${language} program`;
  return { name, language: "", isNamed: false };
}

/**
 * Returns the name of an identified client: the name that the user gave it, else the name in its
 * user agent, else the name of its executable.
 */
export function clientName(client: ClientState): ProgramName {
  const { name, command, pid } = client;
  const derived = programName({ address: client.host, agent: client.agent });
  if (name === "" && (derived.isNamed || command === "")) return derived;
  if (name !== "") return { name, language: "", isNamed: true };
  const language = `pid ${pid}`;
  return isRuntime(command) ? { ...derived, language } : { name: command, language, isNamed: true };
}

/** The maximum number of calls that a client can make and still count as a one-off command. */
const ONE_OFF_CALLS_MAX = 3;

/** Returns true unless the client looks like a command that makes a call or two and exits. */
export function isLongLived(client: ClientState): boolean {
  const { name, fault, watches, leaseIds, okCount, rejected } = client;
  const callCount = rejected.reduce((sum, { count }) => sum + count, okCount);
  const isHolding = watches.length > 0 || leaseIds.length > 0;
  return name !== "" || fault !== undefined || isHolding || callCount > ONE_OFF_CALLS_MAX;
}

function longLivedClientOf({ id }: ClientView, view: ClusterView): ClientState | undefined {
  const client = id === undefined ? undefined : clientById(view, id);
  return client !== undefined && isLongLived(client) ? client : undefined;
}

/** Names the client of a request or a watch as the client list in the cluster drawing does. */
export function displayedProgramName(view: ClusterView, client: ClientView): ProgramName {
  const known = clientById(view, client.id ?? "");
  if (known === undefined) return programName(client);
  if (isLongLived(known)) return clientName(known);
  // The runs of a one-off command share a row, which therefore has no process id.
  const { name, isNamed } = clientName(known);
  return { ...programName(client), ...(isNamed && { name, isNamed }) };
}

export interface ClientProgram extends ProgramName {
  readonly key: string;
  /** The id of the program's most recently seen client, or null if the nodes report no ids. */
  readonly clientId: string | null;
  /** A lower bound on the number of running instances of the client program. */
  readonly count: number;
  /** The program's recent requests, oldest first. */
  readonly requests: readonly RequestView[];
  readonly watches: readonly ProgramWatch[];
  /** The program's latest watch notification, or null if there was none recently. */
  readonly lastEvent: WatchDeliveryView | null;
}

/** The watches that a program has on one node. */
export interface ProgramWatch {
  readonly nodeId: number;
  readonly ranges: readonly string[];
  readonly count: number;
}

interface Draft extends ProgramName {
  readonly key: string;
  clientId: string | null;
  readonly hosts: Set<string>;
  /** For each node, the addresses of the connections that have a watch or a request in flight. */
  readonly addresses: Map<number, Set<string>>;
  readonly requests: RequestView[];
  readonly watches: ProgramWatch[];
  lastEvent: WatchDeliveryView | null;
}

function hostOf({ address }: ClientView): string {
  return address.slice(0, address.lastIndexOf(":"));
}

/** Returns true if the request only maintains a lease or writes that lease's lock key. */
export function isLeaseMaintenance({ intent }: Pick<RequestView, "intent">): boolean {
  const { leaseId, writes = [] } = intent ?? {};
  return leaseId !== undefined && writes.every(({ key }) => key.endsWith(leaseId));
}

/**
 * Returns true for a lock key, which ends in a lease id. A contender reads its own key and watches
 * its predecessor's.
 */
export function isLockKey(range: string, view: ClusterView): boolean {
  return view.leases?.leases.some(({ leaseId }) => range.endsWith(leaseId)) === true;
}

/** Returns the lease of a lock contender, if the request is its read of that lock's wait queue. */
export function findQueueReader(
  { client, description }: RequestView,
  view: ClusterView,
): LeaseView | undefined {
  if (client === undefined || !description.endsWith("/*")) return undefined;
  return view.leases?.leases.find(
    ({ leaseId, keys, client: holder }) =>
      keys.some(({ key }) => `get ${key}` === description.slice(0, -1) + leaseId) &&
      holder !== undefined &&
      programKey(holder, false, view) === programKey(client, false, view),
  );
}

/**
 * Returns the key that groups clients into programs. An identified, long-lived client is a program
 * by itself. Otherwise, unnamed watchers are kept separate from unnamed requesters, which may be
 * different programs.
 */
export function programKey(client: ClientView, watches: boolean, view: ClusterView): string {
  const known = longLivedClientOf(client, view);
  if (known !== undefined) return known.id;
  const named = displayedProgramName(view, client);
  return `${named.name} ${named.language}${watches && !named.isNamed ? " watches" : ""}`;
}

/**
 * Returns the programs that have sent requests or have watches, in the order in which they were
 * first seen.
 */
export function programsOf(view: ClusterView): readonly ClientProgram[] {
  const drafts = new Map<string, Draft>();
  const draftOf = (client: ClientView, nodeId: number, watches: boolean): Draft => {
    const named = displayedProgramName(view, client);
    const key = programKey(client, watches, view);
    let draft = drafts.get(key);
    if (draft === undefined) {
      const lists = { requests: [], watches: [], lastEvent: null, clientId: null };
      draft = { ...named, key, hosts: new Set(), addresses: new Map(), ...lists };
      drafts.set(key, draft);
    }
    draft.clientId = client.id ?? null;
    return draft;
  };
  const count = ({ hosts, addresses }: Draft, client: ClientView, nodeId: number): void => {
    // One process may have several connections to a node.
    const instance = client.id ?? client.address;
    hosts.add(hostOf(client));
    addresses.set(nodeId, (addresses.get(nodeId) ?? new Set()).add(instance));
  };
  for (const { nodeId, watching } of view.nodes) {
    for (const { client, ranges, count: watchCount } of watching?.watchers ?? []) {
      if (ranges.every((range) => isLockKey(range, view))) continue;
      const draft = draftOf(client, nodeId, true);
      draft.watches.push({ nodeId, ranges, count: watchCount });
      count(draft, client, nodeId);
    }
  }
  for (const lastEvent of view.notified ?? []) {
    const draft = drafts.get(programKey(lastEvent.client, true, view));
    if (draft !== undefined) draft.lastEvent = lastEvent;
  }
  for (const request of view.requests.values()) {
    if (request.client === undefined || isFromWebUi(request) || isLeaseMaintenance(request))
      continue;
    // Skip a lock contender's reads of its lock's keys, because the contender is already shown in
    // the lock's wait queue.
    if (isLockKey(request.description, view) || findQueueReader(request, view)) continue;
    const draft = draftOf(request.client, request.nodeId, false);
    draft.requests.push(request);
    if (request.outcome === null) count(draft, request.client, request.nodeId);
  }
  return [...drafts.values()].map(({ hosts, addresses, ...program }) => ({
    ...program,
    count: Math.max(1, hosts.size, ...[...addresses.values()].map(({ size }) => size)),
  }));
}

/**
 * The maximum length of an election value that is displayed as a contender's name. Longer values
 * are assumed to be generated ids.
 */
const NAME_LENGTH_MAX = 24;

/** Returns the identified client that keeps a lease alive, or else the one that created it. */
export function leaseHolderOf(
  view: ClusterView,
  { leaseId, client }: LeaseView,
): ClientState | undefined {
  const holder = view.clients?.find(({ leaseIds }) => leaseIds.includes(leaseId));
  return holder ?? clientById(view, client?.id ?? "");
}

/**
 * Names a lock contender: by its election value, else by its program name, else by a generic name
 * and its lease id.
 */
export function contenderName(view: ClusterView, { lease, key }: LockContender): ProgramName {
  const { value } = key;
  if (value !== "" && value.length <= NAME_LENGTH_MAX)
    return { name: value, language: "", isNamed: true };
  const holder = leaseHolderOf(view, lease);
  // One process can connect under several program names, so the lease's own agent comes first.
  const named = holder
    ? clientName({ ...holder, agent: lease.client?.agent ?? holder.agent })
    : lease.client && programName(lease.client);
  if (named?.isNamed === true) return named;
  return { name: named?.name ?? "A client", language: shortLeaseId(lease), isNamed: false };
}

/** Abbreviates a lease's id, such as "…8092". */
export function shortLeaseId({ leaseId }: LeaseView): string {
  return `…${leaseId.slice(-4)}`;
}
