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

const forGood = () => localStorage;
const forThisTab = () => sessionStorage;

/** Reads a value from local storage, which persists across visits. */
export const recall = (key: string) => read(forGood, key);
/** Writes a value to local storage and returns true on success. */
export const remember = (key: string, value: string) => write(forGood, key, value);
/** Reads a value from session storage, which survives a reload of this tab. */
export const recallHere = (key: string) => read(forThisTab, key);
export const rememberHere = (key: string, value: string) => write(forThisTab, key, value);
