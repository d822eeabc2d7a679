/** Adds a new node to a running cluster, given the addresses of any members. */
import {
  create,
  fromBinary,
  toBinary,
  type DescMessage,
  type DescMethodUnary,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import { Status } from "@raftarium/protocol/rpc";
import { RETRY_MS, isSameAddress, type NodeId } from "@raftarium/node";
import { Cluster } from "@raftarium/protocol/etcd";
import { MEMBER_ID_HEADER } from "@raftarium/protocol/headers";
import type { Replica } from "@raftarium/state-machine/replica";
import { Retry, retryChange } from "@raftarium/system/retry-change";
import type { PeerSecurity } from "@raftarium/transport";
import type { NodeConfig } from "../config/load.ts";
import { NOT_A_MEMBER, createClientSecurity } from "../net/tls-certificates.ts";
import { PeerConnection } from "../rpc/peer-connection.ts";
import { clusterIdOf, RaftError, withoutEtcdPrefix, type PeerResult } from "@raftarium/services";
import type { RunningServer } from "../start.ts";
import type { EmbeddedNode } from "./api.ts";

const CONNECT_MS = 2000;

/** The pause after a promotion that failed. */
const PROMOTION_RETRY_MS = 100;

/** The address of each member. */
type Addresses = Map<NodeId, string>;

/**
 * Resolves once the cluster lists this node as a member, which it may have done before.
 *
 * @throws RaftError if the cluster refuses, or does not respond within `timing.requestTimeoutMs`
 */
export async function joinAsLearner(
  config: NodeConfig,
  { address, node, transport }: RunningServer,
  contactAddresses: readonly string[],
): Promise<void> {
  const { id, peers, listen, timing } = config;
  const configured = peers.find((peer) => peer.id === id)?.address ?? listen;
  const ownAddress = configured === listen ? address : configured;
  const deadlineMs = performance.now() + timing.requestTimeoutMs;
  const contacts = contactAddresses.map((each) => new Contact(each, config, transport, deadlineMs));
  let isDoubtful = false;
  const hasJoined = await retryChange(RETRY_MS, async () => {
    const found = performance.now() < deadlineMs ? await findFirstResponse(contacts) : null;
    if (found === null) return false;
    const { contact, members } = found;
    // The node must be able to send requests to the leader before it has received the membership.
    if (node.configuration().voters.length === 0) transport.setPeers(members);
    const listed = members.get(id);
    const endpoints = ownAddress.split(",");
    if (listed?.split(",").some((each) => endpoints.includes(each)) === true) return true;
    const conflict =
      listed === undefined
        ? describeAddressConflict(members, id, ownAddress)
        : `expected an unused id, found node ${id} at ${listed}; choose an id that no member has had`;
    if (conflict !== null) throw contact.createRefusal(conflict);
    if (await contact.addLearner(endpoints)) return true;
    isDoubtful = true;
    return new Retry();
  });
  if (hasJoined) return;
  const problems = contacts.map((each) => `at ${each.address}: ${each.problem}`).join("; ");
  throw new RaftError(
    isDoubtful ? "timeout" : "no-leader",
    isDoubtful ? "unknown" : "failed",
    `cannot join the cluster ${problems}`,
  );
}

/** Names the member that has the address of the new node `id`, and the remedy. Returns null if none has. */
export function describeAddressConflict(
  members: Iterable<readonly [NodeId, string]>,
  id: NodeId,
  address: string,
): string | null {
  const [owner, taken] =
    [...members].find(([other, each]) => other !== id && isSameAddress(address, each)) ?? [];
  if (owner === undefined) return null;
  return (
    `expected an unused address, found node ${owner} at ${taken}; if node ${id} replaces it, first ` +
    `call removeMember(${owner}) on a member or run \`raftarium client member remove ${owner}\`, ` +
    "and otherwise choose another address"
  );
}

/**
 * Asks all contacts at once, because any of them may be down, cut off or this node itself. Returns null
 * at the deadline.
 *
 * @throws RaftError if no contact lists the members, and one has refused
 */
async function findFirstResponse(
  contacts: readonly Contact[],
): Promise<{ contact: Contact; members: Addresses } | null> {
  const search = new AbortController();
  try {
    return await Promise.any(
      contacts.map(async (contact) => ({
        contact,
        members: await contact.listMembers(search.signal),
      })),
    );
  } catch (error) {
    const refusal: unknown = (error as AggregateError).errors.find((each) => each !== NO_RESPONSE);
    if (refusal === undefined) return null;
    throw refusal as Error;
  } finally {
    search.abort();
    for (const contact of contacts) contact.disconnect();
  }
}

const NO_RESPONSE = new Error("it did not respond");

/** One of the addresses in `join`. */
class Contact {
  readonly address: string;
  /** The last temporary failure. */
  problem = NO_RESPONSE.message;
  readonly #config: NodeConfig;
  readonly #transport: RunningServer["transport"];
  readonly #deadlineMs: number;
  #connection: PeerConnection | undefined;
  /** Set once the contact has refused this node as a peer, because it is not a member yet. */
  #secureAsClient: PeerSecurity["secure"] | undefined;

  constructor(
    address: string,
    config: NodeConfig,
    transport: RunningServer["transport"],
    deadlineMs: number,
  ) {
    this.address = address;
    this.#config = config;
    this.#transport = transport;
    this.#deadlineMs = deadlineMs;
  }

  /** Retries until the deadline or until `signal` is aborted, and then throws `NO_RESPONSE`. */
  listMembers(signal: AbortSignal): Promise<Addresses> {
    const { cluster } = this.#config;
    return retryChange(RETRY_MS, async () => {
      if (signal.aborted || performance.now() >= this.#deadlineMs) throw NO_RESPONSE;
      const list = await this.#call(Cluster.method.memberList, { linearizable: true });
      if (list === null) return new Retry();
      if (list.header?.clusterId !== clusterIdOf(cluster)) {
        throw this.createRefusal(
          `expected the cluster "${cluster}", found another; set the option cluster`,
        );
      }
      return new Map(list.members.map(({ ID, peerURLs }) => [Number(ID), toAddress(peerURLs)]));
    });
  }

  /** Returns false if the outcome is unknown. */
  async addLearner(endpoints: readonly string[]): Promise<boolean> {
    const peerURLs = endpoints.map((endpoint) => `http://${endpoint}`);
    return (await this.#call(Cluster.method.memberAdd, { peerURLs, isLearner: true })) !== null;
  }

  /** Ends the call in progress. */
  disconnect(): void {
    this.#connection?.destroy();
  }

  createRefusal(reason: string): RaftError {
    const message = `cannot join the cluster at ${this.address}: ${reason}`;
    return new RaftError("refused", "failed", message);
  }

  /** Returns null after a temporary failure. */
  async #call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    message: MessageInitShape<I>,
  ): Promise<MessageShape<O> | null> {
    const { id } = this.#config;
    const connection = new PeerConnection(this.address, {
      connectMs: CONNECT_MS,
      silenceMs: undefined,
      secure: this.#secureAsClient ?? this.#transport.secureFor(id),
    });
    this.#connection = connection;
    const request = {
      path: `/${Cluster.typeName}/${method.name}`,
      message: toBinary(method.input, create(method.input, message)),
      headers: { [MEMBER_ID_HEADER]: String(id) },
      timeoutMs: Math.max(1, Math.ceil(this.#deadlineMs - performance.now())),
    };
    const result = await new Promise<PeerResult>((resolve) =>
      connection.whenReady(() => connection.call(request, resolve)),
    );
    connection.destroy();
    if (result.kind === "response") return fromBinary(method.output, result.message);
    this.problem =
      result.kind === "error" ? withoutEtcdPrefix(result.error.details) : NO_RESPONSE.message;
    if (this.#secureAsClient === undefined && this.problem.startsWith(NOT_A_MEMBER)) {
      this.#secureAsClient = createClientSecurity(this.#config);
      return null;
    }
    if (result.kind === "error" && result.error.code !== Status.UNAVAILABLE)
      throw this.createRefusal(this.problem);
    return null;
  }
}

function toAddress(urls: readonly string[]): string {
  return urls.map((url) => url.replace(/^\w+:\/\//, "")).join();
}

/** Retries until the node has caught up, which may take any time, and logs each distinct refusal. */
export function promoteSelf(
  learner: Pick<EmbeddedNode, "id" | "status" | "promote">,
  { node, host }: RunningServer,
  replica: Replica | null,
): Promise<void> {
  const { id } = learner;
  const attempt = async (): Promise<Retry | void> => {
    if (learner.status().state !== "running" || node.configuration().voters.includes(id)) return;
    if (!mayVote(node, replica)) return new Retry();
    return learner
      .promote(id)
      .catch(({ code, message }: RaftError) => new Retry(code === "refused" ? message : null));
  };
  return retryChange(PROMOTION_RETRY_MS, attempt, (problem) =>
    host.log?.warn({}, `this node is still a learner (will retry): ${problem}`),
  );
}

/** Returns true once a joining node has caught up, and has the cluster's state if it can tell. */
function mayVote(node: RunningServer["node"], replica: Replica | null): boolean {
  if (replica === null) return true;
  const { health } = replica;
  if (health.isQuarantined) return false;
  if (replica.verification === "state")
    return health.verifiedIndex > 0 || !health.stopsOnDivergence;
  const { id, appliedIndex, configurationIndex, configuration } = node.status();
  return configuration.learners.includes(id) && appliedIndex >= configurationIndex;
}
