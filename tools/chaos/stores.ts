/** Waits for the nodes to converge and compares their key-value stores. */
import { setTimeout as pause } from "node:timers/promises";
import { createHash } from "node:crypto";
import type { RaftClient } from "@raftarium/client";
import { bytesOf, textOf } from "./text.ts";

const PAGE_SIZE = 1000n;
const POLL_INTERVAL_MS = 100;
const QUIET_MS = 1000;

/**
 * Waits until every node serves a read at the same revision.
 *
 * @param clients one client per node
 * @returns the common revision, or null on timeout
 */
export async function untilAllServe(
  clients: readonly RaftClient[],
  isOver: () => boolean,
): Promise<bigint | null> {
  while (!isOver()) {
    // The read is linearizable, so a node that is excluded from the cluster cannot serve it.
    const responses = await Promise.all(
      clients.map((client) => client.range({ key: bytesOf("anything") }, { timeoutMs: 2000 })),
    );
    const revisions = responses.map((response) =>
      response.outcome === "ok" ? response.value.header?.revision : undefined,
    );
    const [first] = revisions;
    if (first !== undefined && revisions.every((revision) => revision === first)) return first;
    await pause(POLL_INTERVAL_MS);
  }
  return null;
}

/**
 * Waits until the Raft log has stopped growing. A new cluster first commits the id of each member's
 * data directory, and only then can the cluster distinguish a lost directory from a new one.
 */
export async function untilLogStopsGrowing(
  client: RaftClient,
  isOver: () => boolean,
): Promise<void> {
  let last = "";
  let quietMs = 0;
  while (quietMs < QUIET_MS && !isOver()) {
    await pause(POLL_INTERVAL_MS);
    const revisions = (await client.status()).map(({ outcome }) =>
      outcome.outcome === "ok"
        ? `${outcome.value.raftTerm}:${outcome.value.raftAppliedIndex}`
        : "?",
    );
    const isSame = new Set(revisions).size === 1 && revisions[0] === last && last !== "?";
    quietMs = isSame ? quietMs + POLL_INTERVAL_MS : 0;
    last = revisions[0] ?? "";
  }
}

/**
 * Returns a description of each store that differs from the first, or null if a node did not
 * respond.
 */
export async function compareStores(
  clients: readonly RaftClient[],
  revision: bigint,
): Promise<readonly string[] | null> {
  const stores = await Promise.all(clients.map((client) => digest(client, revision)));
  if (stores.includes(null)) return null;
  const [first] = stores;
  return stores.flatMap((store, index) =>
    store === first ? [] : [`host ${index + 1} and host 1 differ at revision ${revision}`],
  );
}

/** Returns a hash of a node's local store at a revision, or null if a read fails. */
async function digest(client: RaftClient, revision: bigint): Promise<string | null> {
  const hash = createHash("sha256");
  let from = "\0";
  for (;;) {
    const request = { key: bytesOf(from), rangeEnd: bytesOf("\0"), limit: PAGE_SIZE, revision };
    const response = await client.range({ ...request, serializable: true });
    if (response.outcome !== "ok") return null;
    const { kvs, more } = response.value;
    for (const { key, value, createRevision, modRevision, version } of kvs) {
      from = textOf(key);
      hash.update(
        JSON.stringify([from, textOf(value), `${createRevision} ${modRevision} ${version}`]),
      );
    }
    if (!more) return hash.digest("hex");
    from += "\0";
  }
}
