/**
 * A key-value store in IndexedDB, for values that are too large for local storage or that JSON
 * cannot hold. If the browser blocks it, nothing is saved.
 */

const STORE = "values";

function resultOf<Result>(request: IDBRequest<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    request.addEventListener("success", () => resolve(request.result));
    request.addEventListener("error", () => reject(request.error));
  });
}

function openDatabase(): Promise<IDBDatabase> {
  const request = indexedDB.open("raftarium");
  request.addEventListener("upgradeneeded", () => request.result.createObjectStore(STORE));
  return resultOf(request);
}

let database: Promise<IDBDatabase> | undefined;

async function withStore(use: (store: IDBObjectStore) => IDBRequest): Promise<unknown> {
  try {
    database ??= openDatabase();
    return await resultOf(use((await database).transaction(STORE, "readwrite").objectStore(STORE)));
  } catch {
    return undefined;
  }
}

export const readDatabase = (key: string): Promise<unknown> => withStore((store) => store.get(key));
export const writeDatabase = (key: string, value: unknown): Promise<unknown> =>
  withStore((store) => store.put(value, key));
export const removeFromDatabase = (key: string): Promise<unknown> =>
  withStore((store) => store.delete(key));
