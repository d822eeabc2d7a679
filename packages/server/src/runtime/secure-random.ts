/** Keeps `node:crypto` wrapped for as long as a node of this process may apply an entry of cluster version 4. */
import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import { rulesFor, unwrapSecureRandom, wrapSecureRandom } from "@raftarium/state-machine";
import type { Replica } from "@raftarium/state-machine/replica";

// This updates the named imports of all built-in modules, so it runs only now, before a test can have
// mocked one. A named import therefore keeps its wrapper, which passes calls on.
if (wrapSecureRandom(crypto)) syncBuiltinESMExports();

const dependents = new Set<Replica>();

export function wrapSecureRandomFor(replica: Replica): void {
  wrapSecureRandom(crypto);
  dependents.add(replica);
  const release = (): void => {
    if (!rulesFor(replica.state).storesEffects) return;
    if (dependents.delete(replica) && dependents.size === 0) unwrapSecureRandom();
  };
  replica.listeners.add({
    onSwitched: release,
    onRestored: release,
    onClosed: () => dependents.delete(replica),
  });
}
