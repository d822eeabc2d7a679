/** Carries the requests that the services of one node send to those of another. */
import type { ForwardedResponse } from "@raftarium/protocol";
import { LOG_INDEX_HEADER } from "@raftarium/protocol/headers";
import { Status } from "@raftarium/protocol/rpc";
import { errorOfResponse } from "@raftarium/services";
import type { PeerResult, SendToPeer, ServiceHost } from "@raftarium/services";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import type { ServerParts } from "../environment/fleet.ts";

/** The transport fails a request whose link stays silent for this long beyond its timeout. */
const SILENCE_MS = 1000;

export function peerPortsOf({
  process: { nodeId },
  running: { node, enter },
  fleet,
  ports,
}: ServerParts): Pick<ServiceHost, "sendToPeer" | "connectToPeer"> {
  const { network, timeline, monitor, transcode = (frame) => frame } = ports;
  /** The writes whose last attempt may take effect. All attempts of a call send the same array. */
  const inDoubt = new WeakSet<Uint8Array>();

  const sendToPeer: SendToPeer = (peerId, sent, done) => {
    const isWrite = /\.(KV|StateMachineService)\//.test(sent.method);
    if (inDoubt.has(sent.message)) {
      const explanation = `node ${nodeId} forwards a write again, although its last attempt may take effect`;
      monitor?.report({ invariant: "request outcome", explanation, nodeIds: [nodeId] });
    }
    let isOpen = true;
    const finish = (response: ForwardedResponse | null): void => {
      if (!isOpen) return;
      isOpen = false;
      hangUp?.();
      const outcome = response?.headers.find(({ name }) => name === OUTCOME_HEADER)?.value;
      if (outcome === "failed") inDoubt.delete(sent.message);
      enter(() => done(response));
    };
    const peer = fleet.router.listenerAt(peerId, node.addressOf(peerId));
    const hangUp = peer?.connect(() => finish(null));
    if (!peer || !hangUp) return false;
    if (isWrite) inDoubt.add(sent.message);
    const running = peer.running!;
    timeline.after(1000 * (sent.patienceMs + SILENCE_MS), () => finish(null));
    const responder = {
      over: false,
      add(response: ForwardedResponse, onSent?: () => void): void {
        const answer = transcode({ kind: "answers", answers: [response] }).answers.at(0)!;
        const isDelayed = network.pass("response", peerId, nodeId, () => finish(answer));
        // Like a Raft message, a delayed response outlives the process that sent it.
        if (isDelayed) hangUp();
        onSent?.();
      },
    };
    const { requests } = transcode({ kind: "requests", requests: [{ ...sent, id: 1 }] });
    network.pass("request", nodeId, peerId, () =>
      running.enter(() => {
        running.server().forwarded.handle(nodeId, requests.at(0)!, responder);
        if (peer.isLeader() && isWrite) {
          monitor?.probes.reach("a leader appends a forwarded write", peerId);
        }
      }),
    );
    return true;
  };

  return {
    sendToPeer,
    connectToPeer: (peerId, address) => ({
      // Each call gets a new connection, because an address may pass to another member.
      isClosed: true,
      whenReady: (done) => done(Boolean(fleet.router.listenerAt(peerId, address)?.running)),
      call({ path: method, message, headers: given, timeoutMs }, done) {
        const headers = Object.entries(given).map(([name, value]) => ({ name, value }));
        const request = { method, message, headers, patienceMs: timeoutMs! };
        const isSent = sendToPeer(peerId, request, (response) => done(resultOf(response)));
        if (!isSent) done({ kind: "unprocessed" });
      },
      close() {},
    }),
  };
}

function resultOf(response: ForwardedResponse | null): PeerResult {
  if (response === null) return { kind: "connection-lost" };
  const { code, message, logIndex } = response;
  if (code === Status.OK)
    return { kind: "response", message, trailers: { [LOG_INDEX_HEADER]: String(logIndex) } };
  return { kind: "error", error: errorOfResponse(response) };
}
