/** A dialed stream and the state of its handshake. */
import type { Sender } from "@raftarium/node";
import type { RequestForwarder } from "./passing.ts";
import type { PeerStream } from "./peer-stream.ts";
import type { SilenceDetector } from "./silence-detector.ts";

export interface DialedLink {
  readonly stream: PeerStream;
  readonly silence: SilenceDetector;
  readonly startedMs: number;
  timer: NodeJS.Timeout;
  /** True once this node's Hello is sent. From then on the peer replies on this stream. */
  helloSent: boolean;
  readyAtMs: number | null;
  /** The incarnation of the peer's process, or 0 before its Hello arrives. */
  incarnation: number;
  /** The random instance id of the peer's process, or 0 before its Hello arrives. */
  instance: number;
  /** The identity of the peer's data directory, from its latest Hello. */
  sender: Sender | undefined;
  /** Forwards client requests on this stream. Null if the peer does not accept them. */
  requests: RequestForwarder | null;
  ended: boolean;
}
