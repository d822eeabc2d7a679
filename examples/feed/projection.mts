/** Keeps a table in an SQLite file equal to the accounts, so that other programs can query them with SQL. */
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import type { BankNode } from "./bank.mts";

const RETRY_MS = 1000;

/** Runs until the signal is aborted. After any error, it resumes with the cursor in the file. */
export async function project(node: BankNode, path: string, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      await follow(node, path, signal);
    } catch (error) {
      if (signal.aborted) return;
      console.error(`the projection is stale, and will retry: ${String(error)}`);
      await sleep(RETRY_MS, undefined, { signal }).catch(() => {});
    }
  }
}

async function follow(node: BankNode, path: string, signal: AbortSignal): Promise<void> {
  // An error closes the connection, which rolls back its transaction and releases its locks.
  using db = new DatabaseSync(path);
  // With a WAL, readers block no commit. A busy timeout would block the node's event loop instead.
  // A power loss may undo the last commits, which the feed then repeats, so they need no fsync.
  db.exec(`PRAGMA journal_mode = WAL;
           PRAGMA synchronous = NORMAL;
           CREATE TABLE IF NOT EXISTS accounts (name TEXT PRIMARY KEY, balance_cents INTEGER);
           CREATE TABLE IF NOT EXISTS position (id INTEGER PRIMARY KEY, cursor TEXT)`);
  const setAccount = db.prepare("REPLACE INTO accounts VALUES (?, ?)");
  const setCursor = db.prepare("REPLACE INTO position VALUES (1, ?)");
  const after = db.prepare("SELECT cursor FROM position").get()?.["cursor"] as string | undefined;

  for await (const record of node.commands({ after, reload: { query: "accounts" }, signal })) {
    // The rows and the cursor change in one transaction, so no record is lost or applied twice.
    db.exec("BEGIN IMMEDIATE");
    if (record.kind === "reloaded") {
      db.exec("DELETE FROM accounts");
      for (const { name, balanceCents } of record.answer) setAccount.run(name, balanceCents);
    } else if (record.kind === "applied") {
      const { name, balanceCents } = record.result.account;
      setAccount.run(name, balanceCents);
    }
    setCursor.run(record.cursor);
    db.exec("COMMIT");
  }
}
