/**
 * Compares every answer with the committed log, as soon as it comes: the second oracle beside the
 * search for a linearization.
 */
import type { InvariantChecker } from "@raftarium/checker";
import type { Action } from "@raftarium/linearizability";
import { encodeCommand, ERRORS } from "@raftarium/kv";
import type { Command } from "@raftarium/kv";
import { Compactions } from "./compactions.ts";
import { keysRead } from "../base/commands.ts";
import { Model } from "./model.ts";
import type { Answer, Write } from "./model.ts";
import { openSession } from "@raftarium/node";
import type { SessionPosition } from "@raftarium/node";
import { SessionModel } from "./session-model.ts";
import type { SessionModelLimits, Verdict } from "./session-model.ts";
import { fingerprintOf } from "../base/trace.ts";

const OPENING = fingerprintOf(openSession());

/** What a client has asked for, and what the committed log has made of it. */
export interface Proposed {
  readonly requestId: number;
  readonly action: Action;
  /** All that was answered before it began is in the log up to here. */
  readonly floor: number;
  /** Where it has one, it may be in the log often, and counts once (thesis, 6.3). */
  readonly position: SessionPosition | null;
  /** Where it took effect; 0: nowhere yet. */
  committedIndex: number;
  /** What the sessions say to it at each of its places in the log, where it has a position. */
  readonly verdicts: Map<number, Verdict>;
  /** A client was answered that it has no effect, and never will. */
  failed: boolean;
}

/** What a client or a node writes for those who hold leases. It may be in the log often. */
interface Expected {
  readonly command: Command;
  /** Hears each time the term of the entry. */
  readonly committed: ((term: number) => void) | undefined;
}

export class Oracle {
  readonly #checker: InvariantChecker;
  readonly #model = new Model();
  readonly #byFingerprint = new Map<number, Proposed>();
  readonly #expected = new Map<number, Expected>();
  readonly #sessions: SessionModel;
  readonly #compactions = new Compactions();
  /** Everything answered so far must come before an operation that begins now. */
  #floor = 0;

  constructor(checker: InvariantChecker, limits: SessionModelLimits) {
    this.#checker = checker;
    this.#sessions = new SessionModel(limits);
  }

  #fail(explanation: string): void {
    this.#checker.report({ invariant: "client answers", explanation, nodeIds: [] });
  }

  /** Lets the model follow the commit index. */
  advance(): void {
    while (this.#model.appliedIndex < this.#checker.commitIndex) {
      const index = this.#model.appliedIndex + 1;
      const fingerprint = this.#checker.committedCommand(index);
      const proposed = fingerprint === null ? undefined : this.#byFingerprint.get(fingerprint);
      const expected = fingerprint === null ? undefined : this.#expected.get(fingerprint);
      if (expected !== undefined) {
        this.#model.applyLeased(expected.command);
        expected.committed?.(this.#checker.committedTerm(index));
        continue;
      }
      if (fingerprint === OPENING) this.#sessions.open(index);
      else if (fingerprint !== null && proposed === undefined) {
        this.#compactions.take(index, fingerprint, this.#model.revisionAt(index - 1));
      }
      const counts =
        proposed !== undefined && (proposed.position === null || this.#isNew(proposed, index));
      this.#model.apply(counts ? proposed.action : null);
      if (!counts) continue;
      if (proposed.committedIndex !== 0) {
        this.#fail(
          `request ${proposed.requestId} is in the committed log twice, ` +
            `at index ${proposed.committedIndex} and at ${index}`,
        );
      }
      proposed.committedIndex = index;
      if (proposed.failed) this.#failedInVain(proposed);
    }
  }

  /** Whether the command takes effect at `index`. */
  #isNew({ position, verdicts }: Proposed, index: number): boolean {
    const verdict = this.#sessions.take(position!);
    verdicts.set(index, verdict);
    return verdict === "new";
  }

  #failedInVain({ requestId, committedIndex }: Proposed): void {
    this.#fail(
      `request ${requestId} was answered with a definite failure, ` +
        `but is committed at index ${committedIndex}`,
    );
  }

  /** A client is about to send this command; `fingerprint` recognises it in the log. */
  proposed(
    fingerprint: number,
    requestId: number,
    action: Action,
    position: SessionPosition | null,
  ): Proposed {
    const asked = { requestId, action, floor: this.#floor, position };
    const proposed = { ...asked, committedIndex: 0, verdicts: new Map(), failed: false };
    if (keysRead(action) === null) this.#byFingerprint.set(fingerprint, proposed);
    return proposed;
  }

  /** Somebody who holds a lease, or a node for them, may write this from now on. */
  expect(command: Command, committed?: (term: number) => void): void {
    this.#expected.set(fingerprintOf(encodeCommand(command)), { command, committed });
  }

  /** The sessions refused the command at `index`, and said why. */
  refused({ requestId, verdicts }: Proposed, index: number, notice: string): void {
    this.advance();
    const verdict = verdicts.get(index);
    if (verdict === notice) return;
    this.#fail(
      `request ${requestId} was refused by the sessions at index ${index}: ${notice}; ` +
        `but by the committed log it is ${verdict ?? "not there"}`,
    );
  }

  /** A definite failure: the command must never be committed. */
  failed(proposed: Proposed): void {
    if (keysRead(proposed.action) !== null) return;
    proposed.failed = true;
    this.advance();
    if (proposed.committedIndex !== 0) this.#failedInVain(proposed);
  }

  /** The client was answered this, as of `index`. */
  answered(proposed: Proposed, index: number, answer: Answer): void {
    this.advance();
    const keys = keysRead(proposed.action);
    if (keys !== null) this.#answeredRead(proposed, keys, index, answer);
    else this.#answeredWrite(proposed, index, answer);
  }

  #answeredWrite(proposed: Proposed, index: number, answer: Answer): void {
    const { requestId, committedIndex, verdicts, floor } = proposed;
    const isCopy = committedIndex > 0 && verdicts.get(index) === "answered";
    if (committedIndex !== index && !isCopy) {
      this.#fail(
        `request ${requestId} was answered that it took effect at index ${index}, but it is ` +
          (committedIndex === 0 ? "not committed" : `committed at index ${committedIndex}`),
      );
      return;
    }
    const expected = this.#model.answerAt(committedIndex);
    if (expected !== null) this.#compare(requestId, index, answer, expected);
    // The write itself is later than all that was answered before it began.
    this.#checkFloor(requestId, committedIndex, floor + 1);
    this.#floor = Math.max(this.#floor, index);
  }

  #answeredRead(
    { requestId, floor }: Proposed,
    keys: readonly string[],
    index: number,
    answer: Answer,
  ): void {
    const { appliedIndex } = this.#model;
    if (index > appliedIndex) {
      this.#fail(
        `request ${requestId} read as of index ${index}, but only ${appliedIndex} is committed`,
      );
      return;
    }
    const revision = this.#model.revisionAt(index);
    const values = keys.map((key) => this.#model.valueAt(key, index));
    this.#compare(requestId, index, answer, { revision, succeeded: true, values });
    this.#checkFloor(requestId, index, floor);
  }

  #compare(requestId: number, index: number, answer: Answer, expected: Answer): void {
    const same =
      answer.revision === expected.revision &&
      answer.succeeded === expected.succeeded &&
      answer.values.length === expected.values.length &&
      answer.values.every((value, at) => value === expected.values[at]);
    if (same) return;
    this.#fail(
      `request ${requestId} was answered ${describe(answer)} as of index ${index}, ` +
        `but the committed log says ${describe(expected)}`,
    );
  }

  #checkFloor(requestId: number, index: number, callFloor: number): void {
    if (index < callFloor) {
      this.#fail(
        `request ${requestId} was answered as of index ${index}, ` +
          `but index ${callFloor} was already answered before it began`,
      );
    }
    this.#floor = Math.max(this.#floor, index);
  }

  /** A node that has carried out everything up to `index` said this of a key at a revision. */
  answeredPast(nodeId: number, index: number, key: string, revision: number, said: string): void {
    this.advance();
    const expected =
      revision > this.#model.revisionAt(index)
        ? ERRORS.futureRevision.message
        : revision < this.#compactions.oldestAt(index)
          ? ERRORS.compacted.message
          : (this.#model.valueAt(key, this.#model.indexOf(revision)) ?? "nothing");
    if (said === expected) return;
    this.#fail(
      `node ${nodeId} says as of index ${index} that ${key} was ${said} at revision ${revision}, ` +
        `but the committed log says ${expected}`,
    );
  }

  /** In the order in which it was written. */
  writtenAt(revision: number): readonly Write[] {
    return this.#model.writtenAt(revision);
  }

  /** The newest. */
  revision(): number {
    return this.#model.revisionAt(this.#model.appliedIndex);
  }

  /** The model's state as text, in the form of `stateTextOf`. */
  stateText(): string {
    return this.#model.stateText();
  }
}

function describe({ revision, succeeded, values }: Answer): string {
  const list = values.map((value) => value ?? "nothing").join(", ");
  return `${succeeded ? "yes" : "no"} at revision ${revision}${list === "" ? "" : `: ${list}`}`;
}
