/** Remembers the requests that this tab was waiting for when it was reloaded. */
import type { ClientAccount } from "@raftarium/narration";
import { WEB_UI_REQUESTS_KEPT, type RequestView } from "@raftarium/observer";
import { readSessionStorage, writeSessionStorage } from "../../base/browser-storage.ts";
import { pageRequests } from "../../state/page-requests.ts";

const KEY = "raftarium.unloaded";

export const unloadedIds = JSON.parse(readSessionStorage(KEY) ?? "[]") as readonly string[];

export function saveUnloadedRequests(): void {
  const pending = pageRequests.get().filter(({ response }) => response === null);
  const ids = [...pending.map(({ requestId }) => requestId), ...unloadedIds];
  writeSessionStorage(KEY, JSON.stringify(ids.slice(0, WEB_UI_REQUESTS_KEPT)));
}

/** Returns what the client knows of a request that a node still holds, if a reload ended its wait. */
export function unloadedAccountOf({ requestId, outcome }: RequestView): Partial<ClientAccount> {
  const isUnloaded = outcome === null && unloadedIds.includes(requestId);
  return isUnloaded ? { outcome: "unknown", message: "the page was reloaded" } : {};
}
