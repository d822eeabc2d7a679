/** Recognizes a command that the state machine rejected, which a node reports as a result. */
import { isMessage } from "@bufbuild/protobuf";
import { bytesOf, decodedText } from "@raftarium/bytes";
import { ProposeResponseSchema } from "@raftarium/protocol/machine";
import type { Failure, Outcome } from "./outcome.ts";

const REJECTION_START = bytesOf('{"$error":{');

/** Returns the error of a result that is exactly `{"$error":{…}}`, and otherwise null. */
export function findRejection(result: Uint8Array): { readonly message?: unknown } | null {
  if (!REJECTION_START.every((byte, at) => result[at] === byte)) return null;
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(result);
    const { $error, ...others } = JSON.parse(text) as { $error: { message?: unknown } };
    return Object.keys(others).length > 0 ? null : $error;
  } catch {
    // The results of a byte-level state machine need not be JSON.
    return null;
  }
}

/** Returns the failure that a response to Propose reports, or null for any other outcome. */
export function failureOfProposal(proposed: Outcome<unknown>): Failure | null {
  if (proposed.outcome !== "ok" || !isMessage(proposed.value, ProposeResponseSchema)) return null;
  const { endpoint, attempts, value } = proposed;
  const { result, index, term, isConfirmed } = value;
  const error = findRejection(result);
  if (error === null) return null;
  const message = typeof error.message === "string" ? error.message : decodedText(result);
  // Inside a byte-level machine, every replica runs the command, and the others may apply it.
  const outcome = isConfirmed ? "failed" : "unknown";
  return { outcome, code: "rejected", message, endpoint, attempts, result, index, term };
}
