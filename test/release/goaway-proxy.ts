/** A gRPC proxy that can drain its connections, as nginx does when it is reloaded. */
import { once } from "node:events";
import { connect, createServer, type ServerHttp2Session } from "node:http2";
import type { AddressInfo } from "node:net";

export interface GoawayProxy {
  readonly address: string;
  /** Sends GOAWAY on each connection, whose open calls continue. */
  drain(): void;
  close(): void;
}

export async function startGoawayProxy(target: string): Promise<GoawayProxy> {
  const upstream = connect(`http://${target}`).on("error", () => {});
  const sessions: ServerHttp2Session[] = [];
  const server = createServer((request, response) => {
    const call = upstream.request(request.headers).on("error", () => response.destroy());
    call.on("response", ({ ":status": status = 502, ...headers }) => {
      call.pipe(response.writeHead(status, headers));
    });
    call.on("trailers", (trailers) => response.addTrailers(trailers));
    response.on("close", () => call.close());
    request.pipe(call);
  }).on("session", (session) => sessions.push(session));
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    drain: () => sessions.forEach((session) => session.close()),
    close() {
      server.close();
      for (const session of [upstream, ...sessions]) session.destroy();
    },
  };
}
