/** Adds a new node to a running cluster, given the address of any member. */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import type {
  DescMessage,
  DescMethodUnary,
  MessageInitShape,
  MessageShape,
} from "@bufbuild/protobuf";
import { Status } from "@raftarium/protocol/rpc";
import { RETRY_MS } from "@raftarium/node";
import { Cluster } from "@raftarium/protocol/etcd";
import { MEMBER_ID_HEADER } from "@raftarium/protocol/headers";
import type { NodeConfig } from "../config/load.ts";
import { PeerConnection } from "../rpc/peer-connection.ts";
import { clusterIdOf, RaftError, withoutEtcdPrefix, type PeerResult } from "@raftarium/services";
import type { RunningServer } from "../start.ts";

const CONNECT_MS = 2000;

const withoutScheme = (url: string): string => url.replace(/^\w+:\/\//, "");

/**
 * Resolves once the cluster lists this node as a member, which it may have done before.
 *
 * @throws RaftError if the cluster refuses, or does not respond within `timing.requestTimeoutMs`
 */
export async function joinAsLearner(
  { id, cluster, peers, listen, timing }: NodeConfig,
  { address, node, transport }: RunningServer,
  contact: string,
): Promise<void> {
  const action = `join the cluster at ${contact}`;
  const configured = peers.find((peer) => peer.id === id)?.address ?? listen;
  const endpoints = (configured === listen ? address : configured).split(",");
  const deadlineMs = performance.now() + timing.requestTimeoutMs;
  const refusal = (reason: string) =>
    new RaftError("refused", "failed", `cannot ${action}: ${reason}`);
  let problem = "";

  /** Returns null after a temporary failure. */
  async function call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    message: MessageInitShape<I>,
  ): Promise<MessageShape<O> | null> {
    const secure = transport.secureFor(id);
    const connection = new PeerConnection(contact, {
      connectMs: CONNECT_MS,
      silenceMs: undefined,
      secure,
    });
    const request = {
      path: `/${Cluster.typeName}/${method.name}`,
      message: toBinary(method.input, create(method.input, message)),
      headers: { [MEMBER_ID_HEADER]: String(id) },
      timeoutMs: Math.max(1, Math.ceil(deadlineMs - performance.now())),
    };
    const result = await new Promise<PeerResult>((resolve) =>
      connection.whenReady(() => connection.call(request, resolve)),
    );
    connection.destroy();
    if (result.kind === "response") return fromBinary(method.output, result.message);
    problem =
      result.kind === "error" ? withoutEtcdPrefix(result.error.details) : "it did not respond";
    if (result.kind === "error" && result.error.code !== Status.UNAVAILABLE) throw refusal(problem);
    return null;
  }

  let isDoubtful = false;
  while (performance.now() < deadlineMs) {
    const list = await call(Cluster.method.memberList, { linearizable: true });
    if (list !== null) {
      if (list.header?.clusterId !== clusterIdOf(cluster)) {
        throw refusal(`expected the cluster "${cluster}", found another; set the option cluster`);
      }
      // The node must be able to send requests to the leader before it has received the membership.
      if (node.configuration().voters.length === 0) {
        const addressOf = (urls: string[]): string => urls.map(withoutScheme).join();
        transport.setPeers(
          new Map(list.members.map(({ ID, peerURLs }) => [Number(ID), addressOf(peerURLs)])),
        );
      }
      const urls = list.members.find(({ ID }) => ID === BigInt(id))?.peerURLs;
      if (urls?.some((url) => endpoints.includes(withoutScheme(url))) === true) return;
      if (urls !== undefined)
        throw refusal(`expected an unused id, found node ${id} at ${urls.join()}`);
      const peerURLs = endpoints.map((endpoint) => `http://${endpoint}`);
      if ((await call(Cluster.method.memberAdd, { peerURLs, isLearner: true })) !== null) return;
      isDoubtful = true;
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
  const outcome = isDoubtful ? "unknown" : "failed";
  throw new RaftError(
    isDoubtful ? "timeout" : "no-leader",
    outcome,
    `cannot ${action}: ${problem}`,
  );
}
