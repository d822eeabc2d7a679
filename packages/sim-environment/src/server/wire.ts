/** Passes the messages between nodes through the real codecs. */
import type { InvariantChecker } from "@raftarium/checker";
import type { Envelope } from "@raftarium/node";
import { decodeFrame, encodeFrame, type Frame } from "@raftarium/protocol";

export function transcode<Sent extends Frame>(frame: Sent): Sent {
  return decodeFrame(encodeFrame(frame)) as Sent;
}

/** Returns an envelope as its receiver decodes it, and checks that the message lost no field. */
export function asDecoded(envelope: Envelope, checker: InvariantChecker): Envelope {
  const { message } = transcode({ kind: "envelope", envelope }).envelope;
  if (!isPreserved(envelope.message, message)) {
    const explanation = `the codecs change a message of the type ${message.type}`;
    checker.report({ invariant: "no crash of its own", explanation, nodeIds: [envelope.source] });
  }
  return { ...envelope, message };
}

/** Protobuf does not distinguish a missing field from its default. */
function isPreserved(sent: unknown, received: unknown): boolean {
  if (typeof sent !== "object" || sent === null) return (sent || null) === (received || null);
  if (sent instanceof Uint8Array) return sent.length === (received as Uint8Array).length;
  return Object.entries(sent).every(([name, value]) =>
    isPreserved(value, (received as Record<string, unknown> | undefined)?.[name]),
  );
}
