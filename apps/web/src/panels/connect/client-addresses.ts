/** Determines the addresses at which client programs can reach the nodes. */
import type { ClusterNode } from "@raftarium/observer";
import { REQUEST_ID_HEADER } from "@raftarium/protocol/headers";
import { nextRequestId } from "../../commands/request-id.ts";

/** A member in the JSON response of `MemberList`. */
export interface Member {
  readonly ID?: string;
  readonly clientURLs?: readonly string[];
}

const MEMBER_LIST_PATH = "/etcdserverpb.Cluster/MemberList";

/**
 * Fetches the member list from any node through the playground. Returns an empty list on an error
 * response.
 */
export async function fetchMembers(signal: AbortSignal): Promise<readonly Member[]> {
  // The request id marks this call as coming from the web UI.
  const headers = { "content-type": "application/json", [REQUEST_ID_HEADER]: nextRequestId() };
  const response = await fetch(MEMBER_LIST_PATH, { method: "POST", headers, body: "{}", signal });
  if (!response.ok) return [];
  const { members = [] } = (await response.json()) as { readonly members?: readonly Member[] };
  return members;
}

/**
 * Returns each node's advertised client address (`advertiseClientUrls`), falling back to the
 * address that the playground uses.
 */
export function clientAddresses(
  nodes: readonly Pick<ClusterNode, "nodeId" | "address">[],
  members: readonly Member[],
): readonly string[] {
  return nodes.flatMap(({ nodeId, address }) => {
    const [url] = members.find(({ ID }) => ID === String(nodeId))?.clientURLs ?? [];
    const named = url?.replace(/^\w+:\/\//, "").replace(/\/$/, "") ?? address;
    return named === "" ? [] : [named];
  });
}
