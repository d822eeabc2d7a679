/**
 * Describes an observation in at most one short English sentence. The description is a pure
 * function of the observation and the view just before it.
 */
import {
  corroborate,
  isUnseenSend,
  nodeById,
  type ClusterView,
  type Observation,
  type ObservationKind,
} from "@raftarium/observer";
import { clientDescribers } from "./describe-clients.ts";
import { clusterDescribers } from "./describe-cluster.ts";
import { detailDescribers } from "./describe-details.ts";
import { logDescribers } from "./describe-log.ts";
import { messageDescribers } from "./describe-messages.ts";
import { programDescribers } from "./describe-programs.ts";
import { requestDescribers } from "./describe-requests.ts";
import { describeRole } from "./describe-roles.ts";
import type { FeedEvent, ObservationDescribers, ObservationInContext } from "./feed-event.ts";

const FEED_DESCRIBERS: ObservationDescribers = {
  "role-changed": describeRole,
  ...logDescribers,
  ...requestDescribers,
  ...programDescribers,
  ...clientDescribers,
  ...clusterDescribers,
};
const ALL_DESCRIBERS: ObservationDescribers = {
  ...FEED_DESCRIBERS,
  ...detailDescribers,
  ...messageDescribers,
};

/**
 * Returns true if the observation can never produce a feed line, so that the feed can skip
 * describing it.
 */
export function isSilent({ body }: Observation): boolean {
  if (body.kind === "message-sent") return body.message.kind !== "heartbeat" || body.message.reply;
  if (body.kind === "heartbeats-omitted") return false;
  return body.kind === "message-dropped"
    ? body.reason !== "loss"
    : FEED_DESCRIBERS[body.kind] === undefined;
}

/**
 * Describes an observation. Returns null if there is nothing to report.
 * @param before the view just before the observation.
 */
export function describeObservation(
  observation: Observation,
  before: ClusterView,
): FeedEvent | null {
  const { nodeId, timeUs, body } = corroborate(observation, () => before);
  if (isUnseenSend(observation)) return null;
  const describe = ALL_DESCRIBERS[body.kind] as
    | ((event: ObservationInContext<ObservationKind>) => FeedEvent | null)
    | undefined;
  return describe?.({ nodeId, timeUs, body, node: nodeById(before, nodeId), view: before }) ?? null;
}
