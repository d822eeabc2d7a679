/** Observes how a user's state machine uses global functions. Frozen globals stay as they are. */

/** Replaces a property, and returns a function that restores it. */
export function replaceProperty(
  owner: object,
  key: string,
  descriptor: PropertyDescriptor,
): () => void {
  const original = Object.getOwnPropertyDescriptor(owner, key);
  Reflect.defineProperty(owner, key, { configurable: true, ...descriptor });
  return () => {
    if (original === undefined) Reflect.deleteProperty(owner, key);
    else Reflect.defineProperty(owner, key, original);
  };
}

/** Reports each call of a method or a constructor, which keeps its result. Returns a function that stops. */
export function interceptCalls(
  owner: object,
  key: string,
  onCall: (args: unknown[]) => void,
): () => void {
  const value = new Proxy(Reflect.get(owner, key) as new () => object, {
    apply(target, self, args) {
      onCall(args);
      return Reflect.apply(target, self, args) as unknown;
    },
    construct(target, args, newTarget) {
      onCall(args);
      return Reflect.construct(target, args, newTarget) as object;
    },
  });
  return replaceProperty(owner, key, { value, writable: true });
}
