/** A TCP proxy on loopback that gives each connection a round trip and a bandwidth. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

/** A change applies to all bytes that the proxy reads afterward. */
export interface Link {
  roundTripMs: number;
  /** The rate of each direction of each connection. It may be Infinity. */
  megabitsPerSecond: number;
  /** Is called as bytes enter the link. */
  onBytes?: (count: number) => void;
}

export interface LinkProxy {
  readonly address: string;
  close(): void;
}

/** The proxy stops reading once this much waits for the link, so that the sender's socket fills. */
const QUEUE_MS_MAX = 50;

export async function startLinkProxy(target: string, link: Link): Promise<LinkProxy> {
  const sockets = new Set<Socket>();
  const options = { noDelay: true, allowHalfOpen: true };
  const server = createServer(options, (near) => {
    const far = connect({ ...options, host: "127.0.0.1", port: Number(target.split(":")[1]) });
    for (const socket of [near, far]) {
      sockets.add(socket);
      socket.on("error", () => undefined).on("close", () => sockets.delete(socket));
    }
    // TCP's handshake ends after one round trip for the client, and half of one later for the server.
    relay(near, far, link, link.roundTripMs);
    relay(far, near, link, 1.5 * link.roundTripMs);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

function relay(from: Socket, to: Socket, link: Link, handshakeMs: number): void {
  const inFlight: { readonly dueMs: number; readonly arrive: () => void }[] = [];
  let busyUntilMs = performance.now() + handshakeMs;
  const deliver = (): void => {
    while (inFlight.length > 0 && inFlight[0]!.dueMs <= performance.now())
      inFlight.shift()!.arrive();
    if (inFlight.length > 0)
      setTimeout(deliver, Math.max(1, inFlight[0]!.dueMs - performance.now()));
  };
  const send = (bytes: number, arrive: () => void): void => {
    busyUntilMs = Math.max(busyUntilMs, performance.now()) + bytes / (125 * link.megabitsPerSecond);
    if (inFlight.push({ dueMs: busyUntilMs + link.roundTripMs / 2, arrive }) === 1) deliver();
  };
  const throttle = (): void => {
    const excessMs = busyUntilMs - performance.now() - QUEUE_MS_MAX;
    if (excessMs <= 0 && !to.writableNeedDrain) return void from.resume();
    from.pause();
    setTimeout(throttle, Math.max(1, excessMs));
  };
  from.on("data", (bytes: Buffer) => {
    link.onBytes?.(bytes.length);
    send(bytes.length, () => to.write(bytes));
    throttle();
  });
  from.on("end", () => send(0, () => to.end()));
  from.on("close", () => send(0, () => to.destroySoon()));
}
