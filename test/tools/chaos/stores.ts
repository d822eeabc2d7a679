/** Whether all nodes hold the same. */
import { setTimeout as pause } from "node:timers/promises";
import { createHash } from "node:crypto";
import type { RaftClient } from "@raftarium/client";
import { bytesOf, textOf } from "./text.ts";

const PAGE = 1000n;
const LOOK_MS = 100;
const QUIET_MS = 1000;

/**
 * Waits until every node answers and has applied the same entries.
 *
 * @param clients one for each node
 * @returns the revision that all have; null if that did not come about in time
 */
export async function untilAllServe(
  clients: readonly RaftClient[],
  isOver: () => boolean,
): Promise<bigint | null> {
  while (!isOver()) {
    // Linearizable: a node that takes no part has no answer.
    const answers = await Promise.all(
      clients.map((client) => client.range({ key: bytesOf("anything") }, { timeoutMs: 2000 })),
    );
    const revisions = answers.map((answer) =>
      answer.outcome === "ok" ? answer.value.header?.revision : undefined,
    );
    const [first] = revisions;
    if (first !== undefined && revisions.every((revision) => revision === first)) return first;
    await pause(LOOK_MS);
  }
  return null;
}

/**
 * Waits until the log has not grown for a while. After a first start the cluster writes down by itself
 * which data directory each member has; only then is a lost one told from a new one.
 */
export async function untilQuiet(client: RaftClient, isOver: () => boolean): Promise<void> {
  let last = "";
  let quietMs = 0;
  while (quietMs < QUIET_MS && !isOver()) {
    await pause(LOOK_MS);
    const revisions = (await client.status()).map(({ outcome }) =>
      outcome.outcome === "ok"
        ? `${outcome.value.raftTerm}:${outcome.value.raftAppliedIndex}`
        : "?",
    );
    const isSame = new Set(revisions).size === 1 && revisions[0] === last && last !== "?";
    quietMs = isSame ? quietMs + LOOK_MS : 0;
    last = revisions[0] ?? "";
  }
}

/** What is wrong, as sentences; null: a node did not answer. */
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

/** Of all that a node itself holds at a revision. */
async function digest(client: RaftClient, revision: bigint): Promise<string | null> {
  const hash = createHash("sha256");
  let from = "\0";
  for (;;) {
    const request = { key: bytesOf(from), rangeEnd: bytesOf("\0"), limit: PAGE, revision };
    const answer = await client.range({ ...request, serializable: true });
    if (answer.outcome !== "ok") return null;
    const { kvs, more } = answer.value;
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
