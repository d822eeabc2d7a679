/** etcdserverpb.Cluster: who takes part. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import {
  addsPlaces,
  isSameAddress,
  placesOf,
  type Configuration,
  type NodeId,
} from "@raftarium/node";
import { Cluster, type MemberAddRequest, type MemberSchema } from "@raftarium/protocol/etcd";
import type { ServiceHandlers } from "@raftarium/grpc";
import { headerToWire } from "@raftarium/protocol/kv";
import { isAddress } from "../base/address.ts";
import { failed } from "../base/errors.ts";
import type { ServiceHost } from "../rpc/host.ts";
import type { ResponseHeaders } from "../rpc/response-headers.ts";
import {
  BRING_BACK,
  NOT_IN_SYNC,
  changing,
  type MembershipApi,
  type Planned,
} from "./member-change.ts";
import { MEMBER_ID_HEADER } from "@raftarium/protocol/headers";
import type { Reads } from "../rpc/reads.ts";
import type { Writes } from "../rpc/writes.ts";

type Member = MessageInitShape<typeof MemberSchema>;
type MemberHost = Pick<ServiceHost, "isSecure" | "clientUrlsOf">;

export function clusterService(
  node: MembershipApi,
  headers: ResponseHeaders,
  reads: Reads,
  writes: Writes,
  host: MemberHost,
): ServiceHandlers<typeof Cluster> {
  // Responses about members carry no revision, as in etcd.
  const header = (): ReturnType<typeof headerToWire> => headerToWire(0, headers.now());
  const members = (): Member[] => membersOf(node.configuration(), host);
  const list = () => ({ header: header(), members: members() });

  return {
    memberList(call, done) {
      const serializable = !call.request.linearizable;
      reads.read(
        {
          method: Cluster.method.memberList,
          asks: { kind: "user" },
          serializable,
          describe: () => "list the members",
          look: list,
        },
        call,
        done,
      );
    },
    memberAdd: changing(
      node,
      writes,
      Cluster.method.memberAdd,
      (configuration, call) => {
        const given = call.caller.header(MEMBER_ID_HEADER);
        const nodeId = given === undefined ? unusedId(configuration) : Number(given);
        return additionOf(configuration, nodeId, call.request);
      },
      (change) => {
        // A new voter comes last.
        const ID = BigInt(change.kind === "replace" ? change.voters.at(-1)! : change.nodeId);
        return { ...list(), member: members().find((member) => member.ID === ID) ?? { ID } };
      },
    ),
    memberRemove: changing(
      node,
      writes,
      Cluster.method.memberRemove,
      (configuration, { request }) => {
        const nodeId = memberOf(configuration, request.ID);
        const voters = configuration.voters.filter((voter) => voter !== nodeId);
        const change = { kind: "remove", nodeId } as const;
        // The core refuses to remove the last voter.
        return voters.length === 0 ? { change } : { change, voters, advice: BRING_BACK };
      },
      list,
    ),
    memberUpdate: changing(
      node,
      writes,
      Cluster.method.memberUpdate,
      (configuration, { request }) => {
        const nodeId = memberOf(configuration, request.ID);
        const address = addressIn(request.peerURLs);
        const { voters, addresses } = configuration;
        const change = { kind: "move", nodeId, address } as const;
        refuseTaken(configuration, nodeId, address);
        if (addsPlaces(addresses[nodeId] ?? "", address) || !voters.includes(nodeId))
          return { change };
        // Until it runs at its new address it has no vote.
        const running = voters.map((voter) => (voter === nodeId ? NOBODY : voter));
        return { change, voters: running, advice: MOVE_BY_FILES };
      },
      list,
    ),
    memberPromote: changing(
      node,
      writes,
      Cluster.method.memberPromote,
      (configuration, { request }) => {
        const nodeId = memberOf(configuration, request.ID);
        if (!configuration.learners.includes(nodeId)) {
          const text = "etcdserver: can only promote a learner member";
          throw failed(Status.FAILED_PRECONDITION, text);
        }
        const { role, progress } = node.status();
        const learner = progress.find((peer) => peer.nodeId === nodeId);
        if (role === "leader" && learner?.recentlyActive !== true) {
          throw failed(Status.FAILED_PRECONDITION, NOT_IN_SYNC);
        }
        const voters = [...configuration.voters, nodeId];
        return { change: { kind: "promote", nodeId }, voters, advice: BRING_BACK };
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
        address === undefined ? [] : placesOf(address).map((place) => `${scheme}://${place}`);
      const member = { ID: BigInt(id), peerURLs, isLearner: learners.includes(id) };
      const published = host.clientUrlsOf?.(id);
      const hasStarted = published !== null || identities?.directories[id] !== undefined;
      // As etcd has it, one that was never started has no name, and nowhere to be asked.
      if (identities !== undefined && !hasStarted) return member;
      const clientURLs = published == null || published.length === 0 ? peerURLs : [...published];
      return { ...member, name: `node-${id}`, clientURLs };
    });
}

/** @throws StatusError if it is none. */
export function memberOf(configuration: Configuration, id: bigint): NodeId {
  const nodeId = Number(id);
  const { voters, learners } = configuration;
  if (voters.includes(nodeId) || learners.includes(nodeId)) return nodeId;
  throw failed(Status.NOT_FOUND, "etcdserver: member not found");
}

const URL_PATTERN = /^https?:\/\/([^/]+)\/?$/;
/** Of one member. */
const URLS_MAX = 16;
/** An id that no node has. */
const NOBODY = 0;
const MOVE_BY_FILES =
  "correct its address in the files of all nodes instead, and restart them: they go by that";

/**
 * Every node will dial this address, also after restarts: an invalid one must not get into the log.
 *
 * @throws StatusError if it is none.
 */
function addressIn(urls: readonly string[]): string {
  const places = urls.slice(0, URLS_MAX).map((url) => URL_PATTERN.exec(url)?.[1] ?? "");
  // In order, as etcd has them.
  if (places.length > 0 && places.length === urls.length && places.every(isAddress))
    return [...new Set(places)].toSorted().join();
  throw failed(Status.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid");
}

/** @throws StatusError if another member is there. */
function refuseTaken({ addresses }: Configuration, nodeId: NodeId, address: string): void {
  const isTaken = Object.entries(addresses).some(
    ([other, taken]) => Number(other) !== nodeId && isSameAddress(address, taken),
  );
  if (isTaken) throw failed(Status.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists");
}

/** An id that no node has or ever had: the configuration remembers the highest one. */
function unusedId({ voters, learners, addresses }: Configuration): NodeId {
  return Math.max(...voters, ...learners, ...Object.keys(addresses).map(Number)) + 1;
}

/**
 * The change that brings a node in: as a learner, or as a voter at once.
 *
 * @throws StatusError saying why it can't come in.
 */
function additionOf(
  configuration: Configuration,
  nodeId: NodeId,
  { peerURLs, isLearner }: Pick<MemberAddRequest, "peerURLs" | "isLearner">,
): Planned {
  const address = addressIn(peerURLs);
  if (!Number.isSafeInteger(nodeId) || nodeId < 1) {
    const text = `cannot add a member: expected ${MEMBER_ID_HEADER} to be from 1 up, got ${nodeId}`;
    throw failed(Status.INVALID_ARGUMENT, text);
  }
  const { voters, learners, addresses } = configuration;
  if (voters.includes(nodeId) || learners.includes(nodeId)) {
    throw failed(Status.FAILED_PRECONDITION, "etcdserver: member ID already exist");
  }
  const unused = unusedId(configuration);
  if (nodeId < unused) {
    const text = `cannot add node ${nodeId}: a node that is gone may have had this id; expected ${unused} or more`;
    throw failed(Status.FAILED_PRECONDITION, text);
  }
  refuseTaken(configuration, nodeId, address);
  if (isLearner) return { change: { kind: "add-learner", nodeId, address } };
  const next = [...voters, nodeId];
  const all = { ...addresses, [nodeId]: address };
  return {
    change: { kind: "replace", voters: next, learners, addresses: all },
    voters: next,
    advice: "start them, or add the new one as a learner and promote it once it runs",
  };
}
