/** Wrappers for local and session storage that tolerate blocked or full storage. */

function read(storage: () => Storage, key: string): string | null {
  try {
    return storage().getItem(key);
  } catch {
    return null;
  }
}

function write(storage: () => Storage, key: string, value: string): boolean {
  try {
    storage().setItem(key, value);
    return true;
  } catch {
    return false;
  }
}

const local = () => localStorage;
const session = () => sessionStorage;

/** Reads a value from local storage, which persists across visits. */
export const readLocalStorage = (key: string) => read(local, key);
/** Writes a value to local storage and returns true on success. */
export const writeLocalStorage = (key: string, value: string) => write(local, key, value);
/** Returns the keys of local storage that start with a prefix. */
export function listLocalStorage(prefix: string): readonly string[] {
  try {
    return Object.keys(localStorage).filter((key) => key.startsWith(prefix));
  } catch {
    return [];
  }
}
/** Reads a value from session storage, which survives a reload of this tab. */
export const readSessionStorage = (key: string) => read(session, key);
export const writeSessionStorage = (key: string, value: string) => write(session, key, value);
