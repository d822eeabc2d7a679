/** Observes how a user's state machine uses global functions. Frozen globals stay as they are. */

/** Reports each call of a method or a constructor, which keeps its result. */
export function interceptCalls(
  owner: object,
  key: string,
  onCall: (args: unknown[]) => void,
): void {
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
  Reflect.set(owner, key, value);
}
