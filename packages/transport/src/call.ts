/**
 * The two ends of a call of RaftService.Exchange. The folders `connect` and `direct` each implement
 * them, with the same wire format. They only frame and serialize messages.
 */
import type { ClientHttp2Stream, OutgoingHttpHeaders } from "node:http2";
import type { Frame } from "@raftarium/protocol";
import type { RpcError } from "@raftarium/protocol/rpc";

export const PEER_TRANSPORTS = ["direct", "connect"] as const;
export type PeerTransportName = (typeof PEER_TRANSPORTS)[number];

export interface FrameSink {
  /** The total size of the frames that were passed to `write`. */
  readonly sentBytes: number;
  /**
   * Sends a frame, and calls `written` once the HTTP/2 stream has taken it. A sink that emits `drain`
   * returns false if the caller should wait for that event.
   */
  write(frame: Frame, written?: () => void): boolean;
  on?(event: "drain", listener: () => void): unknown;
  off?(event: "drain", listener: () => void): unknown;
}

export interface FrameListener {
  /** Called with each frame, or with the reason why it is invalid. */
  onFrame(frame: Frame | string, bytes: number): void;
}

/** An HTTP/2 connection to a peer. Its owner reports the errors of its streams, and closes them. */
export interface DialedConnection {
  readonly origin: string;
  request(headers: OutgoingHttpHeaders): ClientHttp2Stream;
}

export interface ClientCall extends FrameSink {
  /** Raises the size limit of received frames from FRAME_BYTES_MAX to RESPONSE_FRAME_BYTES_MAX. */
  allowLargeResponses(): void;
  /** Half-closes the stream. Buffered frames are still sent, and then the peer ends the stream. */
  end(): void;
}

export interface ClientCallEvents extends FrameListener {
  /**
   * Called with a gRPC status when the stream ends or cannot be established. `restNotAccepted` is
   * true if the peer reports that it accepted none of the unanswered requests.
   */
  onEnd(code: number, details: string, restNotAccepted: boolean): void;
}

export interface ServerCall extends FrameSink {
  /** Ends the stream with status OK after sending the frames already written. */
  end(): void;
  /** Ends the stream with an error status after sending the frames already written. */
  reject(error: RpcError): void;
}

export interface ServerCallEvents extends FrameListener {
  /** Called when the client half-closes the stream and waits for the server to finish. */
  onEnd(): void;
  /** Called once, when the stream is closed or rejected. */
  onClose(): void;
}
