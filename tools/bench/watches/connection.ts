/** Opens many watches on raw HTTP/2 connections, which cost the benchmark's own process little. */
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from "node:http2";
import { MESSAGE_PREFIX_BYTES, toMethodDefinition } from "@raftarium/grpc";
import { Watch } from "@raftarium/protocol/etcd";
import { eventually } from "../../../test/e2e/processes/spawn.ts";

const { path, requestSerialize } = toMethodDefinition(Watch.method.watch);
const HEADERS = {
  ":method": "POST",
  ":path": path,
  "content-type": "application/grpc",
  te: "trailers",
};
const WINDOW_BYTES = 4 * 1024 * 1024;

export interface WatchedRange {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
}

/** Returns the framed requests that create a watch for each range. */
export function encodeCreations(ranges: readonly WatchedRange[]): Buffer {
  return Buffer.concat(
    ranges.flatMap((value) => {
      const message = requestSerialize({ requestUnion: { case: "createRequest", value } });
      const prefix = Buffer.alloc(MESSAGE_PREFIX_BYTES);
      prefix.writeUInt32BE(message.length, 1);
      return [prefix, message];
    }),
  );
}

/** One connection with one watch stream, which counts its responses without decoding them. */
export class WatchConnection {
  responseCount = 0;
  readonly stream: ClientHttp2Stream;
  readonly #session: ClientHttp2Session;
  #prefix: number[] = [];
  #remainingBytes = 0;

  constructor(address: string, creations: Buffer) {
    this.#session = connect(`http://${address}`, { settings: { initialWindowSize: WINDOW_BYTES } });
    this.#session.on("connect", (session) => session.setLocalWindowSize(WINDOW_BYTES));
    this.#session.on("error", () => undefined);
    this.stream = this.#session.request(HEADERS);
    this.stream.on("error", () => undefined);
    this.stream.on("data", (bytes: Buffer) => this.#count(bytes));
    this.stream.write(creations);
  }

  async received(count: number): Promise<void> {
    await eventually(`${count} watch responses`, () => this.responseCount >= count || undefined);
  }

  close(): void {
    this.#session.destroy();
  }

  #count(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      if (this.#remainingBytes > 0) {
        const length = Math.min(this.#remainingBytes, bytes.length - at);
        at += length;
        this.#remainingBytes -= length;
        if (this.#remainingBytes === 0) this.responseCount += 1;
        continue;
      }
      this.#prefix.push(bytes[at]!);
      at += 1;
      if (this.#prefix.length < MESSAGE_PREFIX_BYTES) continue;
      this.#remainingBytes = Buffer.from(this.#prefix).readUInt32BE(1);
      this.#prefix = [];
    }
  }
}
