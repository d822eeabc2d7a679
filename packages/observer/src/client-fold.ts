/** Folds the observations about client programs into `ClusterView.clients`, findings and output. */
import type {
  ClientEvent,
  ClientSettings,
  ClientState,
  ClientWatch,
  RejectedCalls,
  WatchRef,
} from "./client-observation.ts";
import type { Mutable } from "./node-fold.ts";
import type { Observation, ObservationStamp } from "./observation.ts";
import { hasProcess, type ClusterView } from "./view.ts";

const CLIENTS_MAX = 64;
/** The maximum number of idle clients to keep: those without a connection, lease, name or fault. */
const IDLE_CLIENTS_MAX = 8;
/** The maximum length of each list in a client's state. The newest items are kept. */
const ITEMS_MAX = 32;
const FINDINGS_MAX = 100;
const OUTPUT_LINES_MAX = 50;

type ClientsDraft = Mutable<Pick<ClusterView, "clients" | "findings" | "output">>;

export function clientById(view: ClusterView, clientId: string): ClientState | undefined {
  return view.clients?.find(({ id }) => id === clientId);
}

/** Returns the client's name, or else its command and pid, or else its user agent, or else its id. */
export function clientLabel({ id, name, command, pid, agent }: ClientState): string {
  if (name !== "") return name;
  // The id of a demo client is its name, with which its user agent begins.
  if (agent.startsWith(`${id} `)) return id;
  return command === "" ? agent || id : `${command} (pid ${pid})`;
}

export function foldClients(view: ClientsDraft, observation: Observation): void {
  const { body, nodeId, timeUs } = observation;
  if (body.kind === "client-event") {
    const clients = withClient(view.clients ?? [], body.clientId).map((client) =>
      client.id === body.clientId
        ? { ...client, ...changeOf(client, body.event, observation), lastSeenUs: timeUs }
        : client,
    );
    view.clients = clients;
  } else if (body.kind === "client-settings-changed") {
    view.clients = withSettings(view.clients ?? [], body.clients);
  } else if (body.kind === "clients-view") view.clients = body.clients;
  else if (body.kind === "client-finding") {
    const { finding } = body;
    // A finding is reported again whenever the state is resent.
    const others = (view.findings ?? []).filter(
      ({ kind, clientId, atUs, summary }) =>
        kind !== finding.kind ||
        clientId !== finding.clientId ||
        atUs !== finding.atUs ||
        summary !== finding.summary,
    );
    view.findings = [...others, finding].slice(-FINDINGS_MAX);
  } else if (body.kind === "program-output") {
    const { kind: _, ...line } = body;
    view.output = [...(view.output ?? []), { ...line, atUs: timeUs }].slice(-OUTPUT_LINES_MAX);
  } else if (view.clients === undefined) return;
  else if (body.kind === "node-removed" || (body.kind === "health-changed" && !hasProcess(body))) {
    view.clients = view.clients.map((client) => ({
      ...client,
      connections: client.connections.filter((each) => each.nodeId !== nodeId),
      watches: client.watches.filter((each) => each.nodeId !== nodeId),
    }));
  } else if (body.kind === "leases-changed") {
    // A lease that is missing from a complete list is treated as ended. If the lease was in fact
    // granted after the list was made, its next renewal adds it again.
    const hasEnded = (leaseId: string): boolean =>
      body.expired.includes(leaseId) ||
      (body.otherCount === 0 && !body.leases.some((lease) => lease.leaseId === leaseId));
    if (!view.clients.some(({ leaseIds }) => leaseIds.some(hasEnded))) return;
    view.clients = view.clients.map((client) => ({
      ...client,
      leaseIds: client.leaseIds.filter((leaseId) => !hasEnded(leaseId)),
    }));
  }
}

function changeOf(
  { connections, watches, leaseIds, okCount, rejected }: ClientState,
  event: ClientEvent,
  { nodeId }: ObservationStamp,
): Partial<ClientState> {
  const is = (watch: ClientWatch, { streamId, watchId }: WatchRef): boolean =>
    watch.nodeId === nodeId && watch.streamId === streamId && watch.watchId === watchId;
  switch (event.kind) {
    case "connected":
      return {
        ...event.client,
        connections: appended(connections, { nodeId, address: event.address }),
      };
    case "disconnected":
      return {
        connections: connections.filter(
          (each) => each.nodeId !== nodeId || each.address !== event.address,
        ),
      };
    case "watch-created": {
      const { streamId, watchId, range, requireLeader, startRevision, headerRevision } = event;
      const revision = startRevision === 0 ? headerRevision : startRevision - 1;
      const watch = { nodeId, streamId, watchId, range, requireLeader, revision };
      return { watches: appended(watches, watch) };
    }
    case "watch-sent": {
      const { revision } = event;
      return { watches: watches.map((each) => (is(each, event) ? { ...each, revision } : each)) };
    }
    case "watch-ended":
      return { watches: watches.filter((each) => !is(each, event)) };
    case "lease-granted":
    case "lease-renewed":
    case "lease-revoked": {
      const { leaseId } = event;
      if (event.kind === "lease-revoked" || event.ttlSeconds <= 0) {
        return { leaseIds: leaseIds.filter((each) => each !== leaseId) };
      }
      return leaseIds.includes(leaseId) ? {} : { leaseIds: appended(leaseIds, leaseId) };
    }
    case "calls":
      return { okCount: okCount + event.okCount, rejected: summed(rejected, event.rejected) };
    default:
      return {};
  }
}

function appended<Item>(items: readonly Item[], item: Item): Item[] {
  return [...items, item].slice(-ITEMS_MAX);
}

function summed(totals: readonly RejectedCalls[], more: readonly RejectedCalls[]): RejectedCalls[] {
  const sums = new Map<string, RejectedCalls>();
  for (const calls of [...totals, ...more]) {
    const key = `${calls.method} ${calls.code}`;
    sums.set(key, { ...calls, count: calls.count + (sums.get(key)?.count ?? 0) });
  }
  return [...sums.values()].slice(-ITEMS_MAX);
}

function isIdle({ connections, leaseIds, name, fault }: ClientState): boolean {
  return connections.length === 0 && leaseIds.length === 0 && name === "" && fault === undefined;
}

/** Adds a client unless it is known. If there are too many, drops the least recently seen one. */
function withClient(clients: readonly ClientState[], id: string): readonly ClientState[] {
  if (clients.some((client) => client.id === id)) return clients;
  const idle = clients.filter(isIdle);
  const isFull = clients.length >= CLIENTS_MAX;
  const droppable = idle.length >= (isFull ? 1 : IDLE_CLIENTS_MAX) ? idle : isFull ? clients : [];
  const [dropped] = droppable.toSorted((a, b) => a.lastSeenUs - b.lastSeenUs);
  const identity = { id, host: "", agent: "", pid: 0, command: "", name: "" };
  const activity = { connections: [], watches: [], leaseIds: [], rejected: [] };
  const added = { ...identity, ...activity, okCount: 0, lastSeenUs: 0 };
  return [...clients.filter((client) => client !== dropped), added];
}

function withSettings(
  clients: readonly ClientState[],
  settings: readonly ClientSettings[],
): readonly ClientState[] {
  const apply = ({ fault: _, ...client }: ClientState): ClientState => {
    const { name = "", fault } = settings.find(({ clientId }) => clientId === client.id) ?? {};
    return { ...client, name, ...(fault !== undefined && { fault }) };
  };
  let all = clients.map(apply);
  for (const { clientId } of settings) all = withClient(all, clientId).map(apply);
  return all;
}
