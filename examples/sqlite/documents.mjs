/** A state machine whose state is a SQLite file, so it may be larger than the memory. */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";

const COLUMNS = "(key TEXT PRIMARY KEY, text TEXT NOT NULL, revision INTEGER NOT NULL)";
const encode = (value) => Buffer.from(JSON.stringify(value));

function decode(bytes) {
  try {
    return JSON.parse(Buffer.from(bytes).toString()) ?? {};
  } catch {
    return {};
  }
}

/** Each node keeps its database in its own data directory, unless `file` names another place. */
export const documents = (file = process.env.DATABASE) => ({
  name: "documents",
  create: (node) => open(file ?? join(node.dataDir, "documents.db")),
});

function open(file) {
  const db = new DatabaseSync(file);
  // Raft's log makes commands durable. If SQLite loses its last transactions, they are applied again.
  db.exec(`
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = NORMAL;
    CREATE TABLE IF NOT EXISTS documents ${COLUMNS};
    CREATE TABLE IF NOT EXISTS raft AS SELECT 0 AS stored_index;`);
  const setIndex = db.prepare("UPDATE raft SET stored_index = ?");
  const get = db.prepare("SELECT text, revision FROM documents WHERE key = ?");
  const put = db.prepare(`
    INSERT INTO documents VALUES (?, ?, 1)
    ON CONFLICT DO UPDATE SET text = excluded.text, revision = revision + 1 RETURNING revision`);

  /** An error here, such as a full disk, is not the same on every node, so it must stop this one. */
  function transaction(work) {
    db.exec("BEGIN");
    const result = work();
    db.exec("COMMIT");
    return result;
  }

  return {
    storedIndex: () => db.prepare("SELECT stored_index FROM raft").get().stored_index,

    // The index is stored in the same transaction as the change, so a crash cannot separate them.
    apply: (command, index) =>
      transaction(() => {
        setIndex.run(index);
        const { key, text } = decode(command);
        const isValid = typeof key === "string" && typeof text === "string";
        const result = isValid ? put.get(key, text) : { error: "expected a key and a text" };
        return { result: encode(result) };
      }),

    query: (query) => encode(get.get(String(decode(query).key)) ?? null),

    snapshot: () => readRows(file),

    // The replicas compare this hash. Each yield lets the node do other work.
    *stateHash() {
      const hash = createHash("sha256");
      let bytes = 0;
      for (const row of this.snapshot()) {
        hash.update(row);
        bytes += row.length;
        if (bytes < 16_384) continue;
        bytes = 0;
        yield;
      }
      return hash.digest();
    },

    // The rows go to a second table, which replaces the first in one transaction.
    restore(index) {
      db.exec(`DROP TABLE IF EXISTS incoming; CREATE TABLE incoming ${COLUMNS}`);
      const insert = db.prepare("INSERT INTO incoming VALUES (:key, :text, :revision)");
      const decoder = new TextDecoder();
      let rest = "";
      return {
        write(chunk) {
          const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
          rest = lines.pop();
          transaction(() => lines.forEach((line) => insert.run(JSON.parse(line))));
        },
        end: () =>
          transaction(() => {
            db.exec("DROP TABLE documents; ALTER TABLE incoming RENAME TO documents");
            setIndex.run(index);
          }),
        abort: () => db.exec(`${db.isTransaction ? "ROLLBACK;" : ""} DROP TABLE incoming`),
      };
    },

    describe: (command) => `put ${decode(command).key}`,
    rows: (rowsMax) =>
      db.prepare("SELECT key, substr(text, 1, 80) AS value FROM documents LIMIT ?").all(rowsMax),
    close: () => db.close(),
  };
}

/** Reading the first row opens a read transaction, which keeps seeing the state of that moment. */
function* readRows(file) {
  const reader = new DatabaseSync(file, { readOnly: true });
  try {
    const select = reader.prepare("SELECT * FROM documents ORDER BY key");
    for (const row of select.iterate()) yield Buffer.from(`${JSON.stringify(row)}\n`);
  } finally {
    reader.close();
  }
}
