/**
 * Finds the protocol errors that a node's HTTP/2 library sends by itself. node:http2 has no event for
 * a malformed request, so only the outgoing frames show it (RFC 9113, sections 4.1 and 8.1.1).
 */

const HEADER_BYTES = 9;
const [RST_STREAM, SETTINGS, GOAWAY] = [3, 4, 7];
const PROTOCOL_ERROR = 1;
/** The position of the error code in the payload of each frame type that has one. */
const CODE_OFFSETS = new Map([
  [RST_STREAM, 0],
  [GOAWAY, 4],
]);
/**
 * Only this many outgoing bytes are scanned. A connection that has sent more has served a request.
 */
const SCANNED_BYTES_MAX = 1024;

/** Returns a function that takes a connection's outgoing bytes, and calls `onError` at most once. */
export function scanForProtocolError(onError: () => void): (bytes: Buffer) => void {
  let sent: Buffer | null = Buffer.alloc(0);
  return (bytes) => {
    if (sent === null) return;
    sent = Buffer.concat([sent, bytes.subarray(0, SCANNED_BYTES_MAX)]);
    const hasError = containsError(sent);
    if (hasError || sent.length >= SCANNED_BYTES_MAX) sent = null;
    if (hasError) onError();
  };
}

function containsError(frames: Buffer): boolean {
  // A server's first frame is SETTINGS. Anything else is HTTP/1.1.
  if (frames[3] !== SETTINGS) return false;
  for (
    let at = 0;
    at + HEADER_BYTES <= frames.length;
    at += HEADER_BYTES + frames.readUIntBE(at, 3)
  ) {
    const codeAt = at + HEADER_BYTES + (CODE_OFFSETS.get(frames[at + 3]!) ?? Infinity);
    if (codeAt + 4 <= frames.length && frames.readUInt32BE(codeAt) === PROTOCOL_ERROR) return true;
  }
  return false;
}
