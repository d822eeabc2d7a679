/** Implements etcdserverpb.Cluster, which lists and changes the cluster's members. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { PREPARATORY_REQUESTS } from "@raftarium/observer";
import { Status, type ServiceHandlers } from "@raftarium/protocol/rpc";
import {
  keepsEndpoints,
  isAddressTaken,
  isRetiredId,
  endpointsOf,
  type Configuration,
  type NodeId,
} from "@raftarium/node";
import { Cluster, type MemberAddRequest, type MemberSchema } from "@raftarium/protocol/etcd";
import { headerToWire } from "@raftarium/protocol/kv";
import { failed } from "../base/errors.ts";
import type { ServiceHost } from "../request-path/host.ts";
import type { ResponseHeaders } from "../request-path/response-headers.ts";
import {
  RESTART_ADVICE,
  LEARNER_NOT_READY_MESSAGE,
  memberChangeHandler,
  type MembershipApi,
  type PlannedChange,
} from "./member-change.ts";
import { MEMBER_ID_HEADER } from "@raftarium/protocol/headers";
import type { ReadPath } from "../request-path/reads.ts";
import type { WritePath } from "../request-path/writes.ts";

type Member = MessageInitShape<typeof MemberSchema>;
type MemberHost = Pick<ServiceHost, "isAddress" | "isSecure" | "clientUrlsOf" | "foundsAlone">;

export function clusterService(
  node: MembershipApi,
  headers: ResponseHeaders,
  reads: ReadPath,
  writes: WritePath,
  host: MemberHost,
): ServiceHandlers<typeof Cluster> {
  // Responses about members carry no revision, as in etcd.
  const header = (): ReturnType<typeof headerToWire> => headerToWire(0, headers.now());
  const members = (): Member[] => membersOf(node.configuration(), host);
  const list = () => ({ header: header(), members: members() });
  const listCommitted: typeof list = () => ({
    header: header(),
    members: membersOf(node.configuration("committed"), host),
  });

  return {
    memberList(call, done) {
      const serializable = !call.request.linearizable;
      reads.read(
        {
          method: Cluster.method.memberList,
          permission: null,
          serializable,
          describe: () => PREPARATORY_REQUESTS.listMembers,
          execute: serializable ? list : listCommitted,
        },
        call,
        done,
      );
    },
    memberAdd: memberChangeHandler(
      node,
      writes,
      Cluster.method.memberAdd,
      (configuration, call) => {
        const given = call.caller.header(MEMBER_ID_HEADER);
        const nodeId = given === undefined ? unusedId(configuration) : Number(given);
        return planAddition(configuration, nodeId, call.request, host);
      },
      (change) => {
        // If the change adds a voter, that voter is the last one in `change.voters`.
        const ID = BigInt(change.kind === "replace" ? change.voters.at(-1)! : change.nodeId);
        return { ...list(), member: members().find((member) => member.ID === ID) ?? { ID } };
      },
    ),
    memberRemove: memberChangeHandler(
      node,
      writes,
      Cluster.method.memberRemove,
      (configuration, { request }) => {
        const nodeId = nodeIdOfMember(configuration, request.ID);
        const voters = configuration.voters.filter((voter) => voter !== nodeId);
        const change = { kind: "remove", nodeId } as const;
        // The core refuses to remove the last voter.
        return voters.length === 0 ? { change } : { change, voters, advice: RESTART_ADVICE };
      },
      list,
    ),
    memberUpdate: memberChangeHandler(
      node,
      writes,
      Cluster.method.memberUpdate,
      (configuration, { request }) => {
        const nodeId = nodeIdOfMember(configuration, request.ID);
        const address = addressIn(request.peerURLs, host);
        const { voters, addresses } = configuration;
        const change = { kind: "move", nodeId, address } as const;
        assertAddressFree(configuration, nodeId, address);
        if (keepsEndpoints(addresses[nodeId] ?? "", address) || !voters.includes(nodeId))
          return { change };
        // A moved voter cannot vote until it runs at its new address, so it does not count toward
        // the quorum.
        const running = voters.map((voter) => (voter === nodeId ? NO_NODE : voter));
        return { change, voters: running, advice: MOVE_ADVICE };
      },
      list,
    ),
    memberPromote: memberChangeHandler(
      node,
      writes,
      Cluster.method.memberPromote,
      (configuration, { request }) => {
        const nodeId = nodeIdOfMember(configuration, request.ID);
        if (!configuration.learners.includes(nodeId)) {
          const text = "etcdserver: can only promote a learner member";
          throw failed(Status.FAILED_PRECONDITION, text);
        }
        const { role, progress } = node.status();
        const learner = progress.find((peer) => peer.nodeId === nodeId);
        if (role === "leader" && learner?.recentlyActive !== true) {
          throw failed(Status.FAILED_PRECONDITION, LEARNER_NOT_READY_MESSAGE);
        }
        const voters = [...configuration.voters, nodeId];
        return { change: { kind: "promote", nodeId }, voters, advice: RESTART_ADVICE };
      },
      list,
    ),
  };
}

function membersOf(configuration: Configuration, host: MemberHost): Member[] {
  const scheme = host.isSecure === true ? "https" : "http";
  // During a joint change the voters that are being removed are not listed.
  const { voters, learners, addresses, identities } = configuration;
  return [...voters, ...learners]
    .toSorted((left, right) => left - right)
    .map((id) => {
      const address = addresses[id];
      const peerURLs =
        address === undefined
          ? []
          : endpointsOf(address).map((endpoint) => `${scheme}://${endpoint}`);
      const member = { ID: BigInt(id), peerURLs, isLearner: learners.includes(id) };
      const published = host.clientUrlsOf?.(id);
      const hasStarted = published !== null || identities?.directories[id] !== undefined;
      // As in etcd, a member that has never started has no name and no client URLs.
      if (identities !== undefined && !hasStarted) return member;
      const clientURLs = published == null || published.length === 0 ? peerURLs : [...published];
      return { ...member, name: `node-${id}`, clientURLs };
    });
}

/**
 * Converts a member id to a node id.
 *
 * @throws RpcError if the cluster has no such member
 */
export function nodeIdOfMember(configuration: Configuration, id: bigint): NodeId {
  const nodeId = Number(id);
  const { voters, learners } = configuration;
  if (voters.includes(nodeId) || learners.includes(nodeId)) return nodeId;
  throw failed(Status.NOT_FOUND, "etcdserver: member not found");
}

const URL_PATTERN = /^https?:\/\/([^/]+)\/?$/;
/** The maximum number of peer URLs of one member. */
export const PEER_URLS_MAX = 16;
/** A placeholder id that no node has. */
const NO_NODE = 0;
const MOVE_ADVICE =
  "correct its address in the configuration files of all nodes instead, and restart them";

/**
 * Converts peer URLs to an address. Every node will dial it, even after a restart, so an invalid
 * address must not reach the log.
 *
 * @throws RpcError if a URL is invalid
 */
function addressIn(urls: readonly string[], { isAddress }: MemberHost): string {
  const endpoints = urls.slice(0, PEER_URLS_MAX).map((url) => URL_PATTERN.exec(url)?.[1] ?? "");
  // Sort the endpoints, as etcd does.
  if (endpoints.length > 0 && endpoints.length === urls.length && endpoints.every(isAddress))
    return [...new Set(endpoints)].toSorted().join();
  throw failed(Status.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid");
}

/** @throws RpcError if another member has this address */
function assertAddressFree(configuration: Configuration, nodeId: NodeId, address: string): void {
  if (!isAddressTaken(configuration, nodeId, address)) return;
  throw failed(Status.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists");
}

/**
 * Returns a member id that has never been used. The configuration keeps the highest id even after
 * that member is removed.
 */
function unusedId(configuration: Configuration): NodeId {
  const { voters, learners, addresses } = configuration;
  const used = new Set([0, ...voters, ...learners, ...Object.keys(addresses).map(Number)]);
  const successors = [...used].map((id) => id + 1).toSorted((a, b) => b - a);
  // If the largest possible id was used, continue after the highest id that has a free successor.
  const isFree = (id: NodeId): boolean =>
    Number.isSafeInteger(id) && !used.has(id) && !isRetiredId(configuration, id);
  return successors.find(isFree) ?? successors[0]!;
}

/**
 * Plans the change that adds a node as a learner, or directly as a voter.
 *
 * @throws RpcError if the id or the address is invalid or in use, or if this node must stay alone
 */
function planAddition(
  configuration: Configuration,
  nodeId: NodeId,
  { peerURLs, isLearner }: Pick<MemberAddRequest, "peerURLs" | "isLearner">,
  host: MemberHost,
): PlannedChange {
  const address = addressIn(peerURLs, host);
  if (!Number.isSafeInteger(nodeId) || nodeId < 1) {
    const text = `cannot add a member: expected ${MEMBER_ID_HEADER} to be from 1 up, got ${nodeId}`;
    throw failed(Status.INVALID_ARGUMENT, text);
  }
  const { voters, learners, addresses } = configuration;
  if (voters.includes(nodeId) || learners.includes(nodeId)) {
    throw failed(Status.FAILED_PRECONDITION, "etcdserver: member ID already exist");
  }
  if (isRetiredId(configuration, nodeId)) {
    const text = `raftarium: a removed node may have had this id; expected an unused id, such as ${unusedId(configuration)}`;
    throw failed(Status.FAILED_PRECONDITION, text);
  }
  assertAddressFree(configuration, nodeId, address);
  if (host.foundsAlone === true) {
    const text =
      `cannot add a member: expected node ${voters.join()} to have bootstrap: false, found true or no such setting, ` +
      "so it would found a second, empty cluster if it lost its data; set bootstrap: false in its configuration, and restart it";
    throw failed(Status.FAILED_PRECONDITION, text);
  }
  if (isLearner) return { change: { kind: "add-learner", nodeId, address } };
  const next = [...voters, nodeId];
  const all = { ...addresses, [nodeId]: address };
  return {
    change: { kind: "replace", voters: next, learners, addresses: all },
    voters: next,
    advice: "start them, or add the new one as a learner and promote it once it runs",
  };
}
