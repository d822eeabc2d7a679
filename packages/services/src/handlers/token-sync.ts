/**
 * Keeps a token that is in use at one node from expiring at the others.
 *
 * Each node polls its peers for the tokens that they have seen. This stays out of the log, because
 * it depends on clocks, and a lost update only makes a client log in again.
 */
import { fromBinary } from "@bufbuild/protobuf";
import { Status, type ServiceHandlers } from "@raftarium/protocol/rpc";
import type { NodeId } from "@raftarium/node";
import { TOKEN_HEADER } from "@raftarium/protocol/headers";
import { TokenService } from "@raftarium/protocol/machine";
import type { HostedKv, ServiceHost } from "../request-path/host.ts";
import type { BuiltInTokenProvider } from "../access-control/tokens.ts";
import type { Cancel } from "@raftarium/client-core";

const POLL_INTERVAL_MS = 10_000;
/**
 * The interval of the check for peers that are due for a poll. A newly started node therefore polls
 * a peer within this time of connecting to it.
 */
const CHECK_INTERVAL_MS = 250;

const { listTokenUses } = TokenService.method;

type SyncHost = Pick<ServiceHost, "loop" | "nodeId" | "sendToPeer" | "isCut">;

export class TokenSync {
  readonly handlers: ServiceHandlers<typeof TokenService>;
  readonly #tokens: BuiltInTokenProvider;
  readonly #hosted: HostedKv;
  readonly #host: SyncHost;
  /** The earliest time of the next poll of each peer; Infinity while a poll is in flight. */
  readonly #nextPollMs = new Map<NodeId, number>();
  readonly close: Cancel;

  constructor(tokens: BuiltInTokenProvider, hosted: HostedKv, host: SyncHost) {
    this.#tokens = tokens;
    this.#hosted = hosted;
    this.#host = host;
    this.handlers = { listTokenUses: (_call, done) => done(null, { uses: tokens.uses() }) };
    this.close = host.loop.every(CHECK_INTERVAL_MS, () => this.#pollPeers());
  }

  #pollPeers(): void {
    const { machine, node } = this.#hosted;
    if (!machine.users().isEnabled) return;
    const { voters, learners } = node.configuration();
    for (const peerId of [...voters, ...learners]) {
      const isDue = this.#host.loop.nowMs() >= (this.#nextPollMs.get(peerId) ?? 0);
      const isPeer = peerId !== this.#host.nodeId && this.#host.isCut?.(peerId) !== true;
      if (isDue && isPeer) this.#poll(peerId);
    }
  }

  #poll(peerId: NodeId): void {
    const request = {
      method: `/${TokenService.typeName}/${listTokenUses.name}`,
      message: new Uint8Array(0),
      patienceMs: POLL_INTERVAL_MS,
      headers: [{ name: TOKEN_HEADER, value: this.#tokens.sign("cluster") }],
    };
    const sentMs = this.#host.loop.nowMs();
    this.#nextPollMs.set(peerId, Infinity);
    const isSent = this.#host.sendToPeer?.(peerId, request, (response) => {
      this.#nextPollMs.set(peerId, this.#host.loop.nowMs() + POLL_INTERVAL_MS);
      // After an error, the next poll asks again.
      if (response?.code !== Status.OK) return;
      // Add the round-trip time to each idle time, so that nodes cannot extend a token's lifetime
      // by reporting the same use back and forth.
      const roundTripMs = this.#host.loop.nowMs() - sentMs;
      for (const { digest, idleMs } of fromBinary(listTokenUses.output, response.message).uses) {
        this.#tokens.recordUse({ digest, idleMs: idleMs + roundTripMs });
      }
    });
    if (isSent !== true) this.#nextPollMs.delete(peerId);
  }
}
