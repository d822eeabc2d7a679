/** Tells the host program why its node was removed or excluded. */
import { membershipOf, type RaftStatus } from "@raftarium/node";
import { exclusionText, unexpectedAddressText } from "@raftarium/services";
import type { Exclusion } from "./api.ts";

const REASONS = {
  removed: "removed",
  superseded: "superseded",
  forgotten: "other-directory",
  elsewhere: "other-cluster",
} as const;

/** Returns null if the node is a member, or may still become one. */
export function describeExclusion(status: RaftStatus): Exclusion | null {
  const { id } = status;
  const membership = membershipOf(status);
  if (membership !== "voter" && membership !== "learner" && membership !== "awaited") {
    return { reason: REASONS[membership], message: `node ${id} ${exclusionText(membership, id)}` };
  }
  const text = unexpectedAddressText(status);
  return text === null ? null : { reason: "other-address", message: `node ${id} ${text}` };
}
