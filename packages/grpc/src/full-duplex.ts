/**
 * Before Node.js 24.22, node:http2 does not read from a socket while a write to it is pending. Wide
 * windows let the kernel's buffers fill, so a leader on a slow link would miss acknowledgments for
 * longer than an election timeout, and two ends that both send would deadlock.
 */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { TLSSocket } from "node:tls";

/** Returns the stream on which to open an HTTP/2 session for a socket that is still connecting. */
export function fullDuplex(socket: Socket, nodeVersion: string = process.versions.node): Duplex {
  const [major = 0, minor = 0] = nodeVersion.split(".").map(Number);
  if (major > 26 || (major === 24 && minor >= 22)) return socket;
  const stream = new Duplex({
    allowHalfOpen: false,
    read: () => void socket.resume(),
    // The write completes at once. The receiver's window bounds what the socket then buffers.
    writev(writes: { chunk: Buffer }[], done) {
      socket.cork();
      for (const { chunk } of writes) socket.write(chunk);
      socket.uncork();
      done();
    },
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });
  // An earlier write would replace the handshake's error with EPROTO.
  if (socket instanceof TLSSocket) socket.once("secureConnect", () => socket.uncork()).cork();
  socket.setNoDelay();
  socket.on("data", (bytes: Buffer) => stream.push(bytes) || socket.pause());
  socket.on("error", (error) => stream.destroy(error));
  socket.on("close", () => stream.push(null));
  return stream;
}
