/** Lists the keys of a node for the web UI. */
import { toKeyRow, keyRangeOf, KEYS_PER_PAGE_MAX } from "@raftarium/protocol/key-page";
import type { KeyPage, KeyPageRequest } from "@raftarium/protocol/key-page";
import type { Fleet } from "@raftarium/sim-environment/environment/fleet";

/**
 * Returns a function that reads a node's local store without side effects or observations. The
 * function returns null if the node is not running.
 */
export function createKeyReader(fleet: Fleet) {
  return (nodeId: number, query: KeyPageRequest): KeyPage | null => {
    const { health, running = null } = fleet.find(nodeId) ?? {};
    if (health !== "running" || running === null) return null;
    const found = running.kv.range({
      kind: "range",
      ...keyRangeOf(query),
      limit: query.limit ?? KEYS_PER_PAGE_MAX,
    });
    if (!found.ok || found.response.kind !== "range") return null;
    const { kvs, count, revision } = found.response;
    return { rows: kvs.map(toKeyRow), count, revision };
  };
}
