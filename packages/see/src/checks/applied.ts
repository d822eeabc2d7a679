/** Checks that all nodes apply the same commands in order (State Machine Safety, section 5.4.3). */
import { INVARIANTS } from "@raftarium/checker";
import { dropOldest } from "@raftarium/observer";
import type { LogIndex, NodeId } from "@raftarium/raft";
import { richText } from "@raftarium/narration";
import type { ViolationExplanation } from "../explain/causes.ts";
import type { NodeFormatter } from "../explain/format.ts";
import { canonicalCommandText } from "../fields.ts";
import type { Finding } from "../run.ts";
import { skipReasonOfCommandTypes, type SkipReason } from "../skips.ts";
import { isSameCommand } from "./same-command.ts";

export interface AppliedCommand {
  readonly nodeId: NodeId;
  readonly incarnation: number;
  readonly index: LogIndex;
  /** Undefined if the command was not printed. */
  readonly command: unknown;
  /** The class of the command, if printed. */
  readonly commandType: string | null;
  readonly isSnapshot: boolean;
  /** True if another send on applyCh overlapped this one, so that their order is unknown. */
  readonly isConcurrent: boolean;
  readonly source: Finding["source"];
}

export type ApplyProblem = ViolationExplanation &
  Pick<Finding, "kind" | "nodeIds" | "promise" | "source"> & { readonly isIndirect?: boolean };

/** Matches the complaint of MIT's tester, whose last number is the index that it did not expect. */
const OUT_OF_ORDER = /(?:apply out of order|apply error: expected index)\b.*\b(\d+)\s*$/;

/**
 * Number of applied log indexes that are kept for comparison between nodes. The oldest are evicted.
 */
const REMEMBERED_MAX = 100_000;

const CAUSE = {
  section: "5.3",
  cause:
    "Does each node apply log[lastApplied + 1] up to commitIndex, each entry once, and nothing else? Does the same goroutine or thread deliver snapshots, in order with the entries, and are they persisted?",
  lessonId: "a-write",
};

function problemOf(
  { nodeId, source }: AppliedCommand,
  promise: string,
  sentence: Finding["sentence"],
): ApplyProblem {
  return { kind: "promise", nodeIds: [nodeId], promise, source, sentence, steps: [], ...CAUSE };
}

function asSuspicion(problem: ApplyProblem): ApplyProblem {
  const doubt = richText` This is only a suspicion: several goroutines were sending on applyCh at once, so your service may have received the entries in another order.`;
  return { ...problem, kind: "trouble", sentence: [...problem.sentence, ...doubt] };
}

export class AppliedCommands {
  readonly #byIndex = new Map<LogIndex, AppliedCommand>();
  readonly #last = new Map<NodeId, AppliedCommand & { readonly highest: LogIndex }>();
  /** The unexpected indexes that the events alone do not prove wrong. */
  readonly #suspicions = new Map<LogIndex, ApplyProblem>();
  #hasTypeDoubt = false;
  #hasOrderProblem = false;

  /** Returns the violation that a line of the tester's output confirms, or null. */
  confirm(text: string): ApplyProblem | null {
    const index = Number(OUT_OF_ORDER.exec(text.slice(0, 500))?.[1]);
    const problem = this.#suspicions.get(index) ?? null;
    this.#suspicions.delete(index);
    return problem;
  }

  /**
   * Records an applied command or snapshot. Returns the problem that it shows, or null.
   *
   * @param isTraced true if every message on applyCh is printed. Otherwise entries may be left out.
   * @param maySkip true if a traced Raft may keep its no-op entries from the service.
   */
  take(
    applied: AppliedCommand,
    { isTraced, maySkip }: { readonly isTraced: boolean; readonly maySkip: boolean },
    naming: NodeFormatter,
  ): ApplyProblem | null {
    const { nodeId, incarnation, index, isSnapshot } = applied;
    const known = this.#last.get(nodeId);
    // Compare only within one incarnation, because a restarted state machine may replay the log.
    const last = known?.incarnation === incarnation ? known : undefined;
    this.#last.set(nodeId, { ...applied, highest: Math.max(index, last?.highest ?? 0) });
    if (isSnapshot) return null;
    const expected = (last?.index ?? 0) + 1;
    const conflict = this.#compare(applied, naming);
    if (index === expected) return conflict;
    const after = `after ${last?.isSnapshot === true ? "a snapshot through " : ""}index ${last?.index}`;
    const problem = problemOf(
      applied,
      "A node applies each committed entry once, in log order.",
      richText`${naming.Node(nodeId)} applies index ${index} ${last === undefined ? "first, without a snapshot" : after}.`,
    );
    // In the lab of 2021, CondInstallSnapshot may refuse a snapshot that was sent on applyCh.
    const isOld = index < expected && !(isTraced && last?.isSnapshot === true);
    if (last !== undefined && (isOld || (isTraced && !maySkip && index > last.highest + 1))) {
      const isProven = !applied.isConcurrent && !(isOld && last.isConcurrent);
      // A correct Raft may cause many suspicions, and they add nothing to a violation.
      const suspicion = this.#hasOrderProblem ? null : asSuspicion(problem);
      this.#hasOrderProblem = true;
      return isProven ? problem : (conflict ?? suspicion);
    }
    this.#suspicions.set(index, problem);
    dropOldest(this.#suspicions, REMEMBERED_MAX);
    const skipsCommand = !isTraced && last !== undefined && this.#byIndex.has(expected);
    return conflict ?? (skipsCommand ? { ...problem, kind: "trouble" } : null);
  }

  /**
   * Returns a skip reason for the first command that differs from an earlier copy only in its class.
   * The classes may be two operations, or two representations of one.
   */
  doubtType({ index, command, commandType }: AppliedCommand): SkipReason | null {
    const before = this.#byIndex.get(index);
    const typeBefore = before?.commandType ?? null;
    if (this.#hasTypeDoubt || commandType === null || typeBefore === null) return null;
    this.#hasTypeDoubt = commandType !== typeBefore && isSameCommand(command, before?.command);
    return this.#hasTypeDoubt ? skipReasonOfCommandTypes(typeBefore, commandType) : null;
  }

  #compare(applied: AppliedCommand, naming: NodeFormatter): ApplyProblem | null {
    const { nodeId, index, command } = applied;
    if (command === undefined) return null;
    const before = this.#byIndex.get(index);
    if (before === undefined) {
      this.#byIndex.set(index, applied);
      dropOldest(this.#byIndex, REMEMBERED_MAX);
      return null;
    }
    const isSameText = canonicalCommandText(before.command) === canonicalCommandText(command);
    if (isSameText || isSameCommand(before.command, command)) return null;
    const types = [applied.commandType, before.commandType];
    const typesDiffer = !types.includes(null) && types[0] !== types[1];
    const describe = (each: AppliedCommand): string =>
      `${typesDiffer ? `${each.commandType} ` : ""}${canonicalCommandText(each.command)}`;
    const other = naming.node(before.nodeId);
    const sentence = richText`${naming.Node(nodeId)} applies ${describe(applied)} at index ${index}, where ${other} has applied ${describe(before)}.`;
    return {
      ...problemOf(applied, INVARIANTS["state-machine safety"], sentence),
      isIndirect: true,
    };
  }
}
