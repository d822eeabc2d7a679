/** Where programs reach the nodes. */
import type { ClusterNode } from "@raftarium/observer";
import { REQUEST_ID_HEADER } from "@raftarium/protocol/headers";
import { nextRequestId } from "../../commands/request-id.ts";

/** Of a list of members, as it is in JSON. */
export interface Member {
  readonly ID?: string;
  readonly clientURLs?: readonly string[];
}

const MEMBERS = "/etcdserverpb.Cluster/MemberList";

/** Asks any node, by way of the playground; there is no notice if nobody can be asked now. */
export async function askMembers(signal: AbortSignal): Promise<readonly Member[]> {
  // It is shown as the page's own question.
  const headers = { "content-type": "application/json", [REQUEST_ID_HEADER]: nextRequestId() };
  const answer = await fetch(MEMBERS, { method: "POST", headers, body: "{}", signal });
  if (!answer.ok) return [];
  const { members = [] } = (await answer.json()) as { readonly members?: readonly Member[] };
  return members;
}

/** What a member says of itself (`advertiseClientUrls`), else where the playground found it. */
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
