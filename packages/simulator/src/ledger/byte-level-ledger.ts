/** Presents the ledger as a byte-level state machine, which may also store its own state. */
import type { StateMachine } from "@raftarium/node";
import type { Rng } from "@raftarium/sim-environment/base/rng";

/** The file of a state machine on disk. It outlives the process. */
export interface LedgerFile {
  index: number;
  chunks: readonly Uint8Array[];
}

export function asByteLevel(ledger: StateMachine, file: LedgerFile | null, rng: Rng): StateMachine {
  const save = (index: number): void => {
    if (file !== null) Object.assign(file, { index, chunks: [...ledger.snapshot()] });
  };
  if (file !== null && file.index > 0) {
    const restore = ledger.restore();
    for (const chunk of file.chunks) restore.write(chunk);
    restore.end();
  }
  const apply: StateMachine["apply"] = (command, index, context) => {
    const applied = ledger.apply(command, index, context);
    // A crash loses the commands since the last save.
    if (rng.happens(0.3)) save(index);
    return applied;
  };
  function* applyLater(...args: Parameters<typeof apply>) {
    yield;
    return apply(...args);
  }
  return {
    ...ledger,
    ...(file !== null && { storedIndex: () => file.index }),
    apply,
    applyInSteps: (...args) => (rng.happens(0.3) ? applyLater(...args) : null),
    restore(index) {
      const restore = ledger.restore();
      const end = (): void => {
        restore.end();
        save(index!);
      };
      return { ...restore, end };
    },
  };
}
