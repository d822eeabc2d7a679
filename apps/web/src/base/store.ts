/** A minimal observable store. The React bindings are in `hooks.ts`. */
export interface Store<T> {
  readonly get: () => T;
  readonly set: (value: T) => void;
  /** Merges the given fields into the current value. */
  readonly change: (parts: Partial<T>) => void;
  /** Registers a listener and returns a function that unsubscribes it. */
  readonly subscribe: (listener: () => void) => () => void;
}

export function createStore<T>(initial: T): Store<T> {
  let current = initial;
  const listeners = new Set<() => void>();
  const set = (value: T) => {
    current = value;
    for (const listener of listeners) listener();
  };
  return {
    get: () => current,
    set,
    change: (parts) => set({ ...current, ...parts }),
    subscribe(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}
