/** Keeps a connection's flow-control windows wide, unless many of its watches may go unread. */
import type { ClientHttp2Session, ClientHttp2Stream } from "node:http2";
import {
  RESPONSE_CONNECTION_WINDOW_BYTES,
  StreamWindows,
  WIDE_WINDOW_BYTES,
  clientWindowBytes,
} from "@raftarium/grpc/flow-control";
import { Watch } from "@raftarium/protocol/etcd";

export const WATCH_PATH = `/${Watch.typeName}/${Watch.method.watch.name}`;

export class ResponseWindows {
  /** The settings with which the session must be created. */
  static readonly SETTINGS = { initialWindowSize: WIDE_WINDOW_BYTES };
  readonly #windows: StreamWindows;
  /** The open watches that have filled their stream's buffer at least once. */
  readonly #busyWatches = new Set<ClientHttp2Stream>();

  constructor(session: ClientHttp2Session) {
    this.#windows = new StreamWindows(session, WIDE_WINDOW_BYTES);
    session.once("connect", () => {
      if (!session.destroyed) session.setLocalWindowSize(RESPONSE_CONNECTION_WINDOW_BYTES);
    });
  }

  /** Must be called for each new stream of the session. */
  track(stream: ClientHttp2Stream): void {
    if (stream.sentHeaders[":path"] !== WATCH_PATH) return;
    stream.on("readable", () => {
      if (stream.destroyed || stream.readableLength < stream.readableHighWaterMark) return;
      this.#busyWatches.add(stream);
      this.#resize();
    });
    stream.once("close", () => {
      if (this.#busyWatches.delete(stream)) this.#resize();
    });
  }

  #resize(): void {
    this.#windows.resize(clientWindowBytes(this.#busyWatches.size));
  }
}
