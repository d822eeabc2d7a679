/** Runs a command by the rules of cluster versions 0 to 4, under which every node called `apply`. */
import type { LoggedContext } from "../context.ts";
import { isCloneError, withCloneOfDrafts } from "../drafts/structured-clone.ts";
import type { TransactionRunner } from "../drafts/transaction.ts";
import type { Write } from "../drafts/writes.ts";
import { rulesFor } from "../rules.ts";
import { copyExactly } from "../values/storable.ts";
import { deepCopy } from "../values/values.ts";
import { assertLosslessCopy } from "./conversions.ts";

/** Calls `work` with the state, and commits its changes. If `structuredClone` refuses a proxy, it is run again. */
export function runLegacyCommand<Outcome extends object>(
  work: (view: object) => Outcome,
  context: LoggedContext,
  current: { state: object; write(writes: readonly Write[]): void },
  transactions: TransactionRunner,
): Outcome & { readonly hasWritten: boolean } {
  const { isExact, checksLongBytes, refusesConversions } = rulesFor(context);
  const check = refusesConversions && context.timeMs !== 0 ? assertLosslessCopy : undefined;
  const runOnDrafts = (): Outcome & { hasWritten: boolean } => {
    const wasExact = transactions.isExact;
    transactions.isExact = isExact;
    try {
      const outcome = work(transactions.begin(current.state, false, null));
      const writes = transactions.prepare(current.state, checksLongBytes, check);
      current.write(writes);
      return { ...outcome, hasWritten: writes.length > 0 };
    } finally {
      transactions.end();
      transactions.isExact = wasExact;
    }
  };
  for (const attempt of [runOnDrafts, () => withCloneOfDrafts(runOnDrafts)]) {
    try {
      return attempt();
    } catch (error) {
      if (!isCloneError(error)) throw error;
    }
  }
  // The application holds its own reference to `structuredClone`, so replacing the global did not
  // help. Run `work` on a full copy of the state instead.
  const copy = deepCopy(current.state);
  const outcome = work(copy);
  current.state = isExact ? copyExactly(copy, checksLongBytes) : deepCopy(copy, undefined, check);
  return { ...outcome, hasWritten: true };
}
