/**
 * A key-value store in IndexedDB, for values that are too large for local storage or that JSON
 * cannot hold. If the browser blocks it, nothing is saved.
 */

const STORE = "values";

let database: Promise<IDBDatabase> | undefined;

function openDatabase(): Promise<IDBDatabase> {
  return new Promise((resolve, reject) => {
    const request = indexedDB.open("raftarium");
    request.addEventListener("upgradeneeded", () => request.result.createObjectStore(STORE));
    request.addEventListener("success", () => {
      // The browser closes the connection if the user clears the site's data, for example.
      request.result.addEventListener("close", () => (database = undefined));
      resolve(request.result);
    });
    request.addEventListener("error", () => reject(request.error));
  });
}

/** Runs one request in a transaction, and resolves with it once that has completed, or else with null. */
async function transact(
  mode: IDBTransactionMode,
  use: (store: IDBObjectStore) => IDBRequest,
): Promise<IDBRequest | null> {
  try {
    database ??= openDatabase();
    const transaction = (await database).transaction(STORE, mode);
    const request = use(transaction.objectStore(STORE));
    // A transaction can abort after its request has succeeded, for example if the quota is exceeded.
    return await new Promise((resolve) => {
      transaction.addEventListener("complete", () => resolve(request));
      transaction.addEventListener("abort", () => resolve(null));
    });
  } catch {
    return null;
  }
}

/** Resolves with undefined if the key is missing or the database is unavailable. */
export async function readDatabase(key: string): Promise<unknown> {
  return (await transact("readonly", (store) => store.get(key)))?.result;
}

/** Resolves with true once the value is stored, and with false if it was not. */
export async function writeDatabase(key: string, value: unknown): Promise<boolean> {
  return (await transact("readwrite", (store) => store.put(value, key))) !== null;
}

/** Resolves with true once the key is absent, and with false if it may remain. */
export async function removeFromDatabase(key: string): Promise<boolean> {
  return (await transact("readwrite", (store) => store.delete(key))) !== null;
}
