/**
 * Tracks which auth changes a node has applied. An auth change is a command that changes the
 * _rules_: the users, the roles, or whether auth is enabled.
 */
import { decodeAuthAction, type KvMachine } from "@raftarium/kv";
import { isMember, isRetiredId } from "@raftarium/node";
import type { Configuration, LogIndex, NodeApi } from "@raftarium/node";
import { Status } from "@raftarium/protocol/rpc";
import { failed } from "../base/errors.ts";
import type { Cancel } from "@raftarium/client-core";

/** A check returns this if it must be repeated later. A call gets it at its timeout. */
export const NOT_CAUGHT_UP = failed(
  Status.UNAVAILABLE,
  "raftarium: cannot check permissions, because this node has not caught up; " +
    "try again, or use another endpoint",
);

interface TrackedKv {
  readonly machine: Pick<KvMachine, "users">;
  readonly node: NodeApi<unknown>;
}

export class AuthTracker {
  /**
   * True if the node has applied the auth changes that it had applied before its restart, and those
   * that precede its addition. It is updated when entries are applied, and by `refresh`.
   */
  isReady = false;
  /** The core's own applied index is still the previous one while `listeners` run. */
  appliedIndex: LogIndex;
  /** These functions are called when the rules or `isReady` have changed. */
  readonly listeners = new Set<() => void>();
  readonly close: Cancel;
  readonly #hosted: TrackedKv;
  /** The last `auth disable` in the replay that an `auth enable` follows, or 0. */
  readonly #keyChangeIndex: LogIndex;
  /** The auth change for which `isReady` waits. The log is searched again once it is applied. */
  #awaitedIndex: LogIndex = 0;
  /** True once the node was ready under a committed configuration. It then stays ready. */
  #isSettled = false;
  /** The last auth change in the log when `hasInheritedChanges` was first called in this term. */
  #inherited = { term: -1, index: 0 };
  /** The state that identifies the current rules. `auth enable` keeps the revision. */
  #rules: { readonly isEnabled: boolean; readonly revision: number };
  #version = 0;

  constructor(hosted: TrackedKv) {
    const { node } = hosted;
    const { appliedIndex, commitIndex } = node.basicStatus();
    this.#hosted = hosted;
    this.appliedIndex = appliedIndex;
    const { isEnabled, revision } = hosted.machine.users();
    this.#rules = { isEnabled, revision };
    const enableIndex = this.findLastChange(commitIndex, "enable");
    this.#keyChangeIndex = this.findLastChange(enableIndex, "disable");
    this.refresh();
    this.close = node.follow((index) => {
      this.appliedIndex = index;
      const haveRulesChanged = this.#updateRules();
      this.refresh(haveRulesChanged);
      if (haveRulesChanged) node.persistCommitIndex();
    });
  }

  /** True while a replay has not reached the entry that revokes the current key's tokens. */
  get isKeyReplaced(): boolean {
    return this.appliedIndex < this.#keyChangeIndex;
  }

  /** A number that increases whenever the rules have changed. */
  get version(): number {
    return this.#version;
  }

  /** Returns true while a leader has not applied the auth changes of earlier terms. */
  hasInheritedChanges(): boolean {
    const { term } = this.#hosted.node.basicStatus();
    if (term !== this.#inherited.term)
      this.#inherited = { term, index: this.findLastChange(Infinity) };
    return this.appliedIndex < this.#inherited.index;
  }

  /** Returns the index of the last auth change up to `throughIndex`, if it may be unapplied, or 0. */
  findLastChange(throughIndex: LogIndex, action?: "enable" | "disable"): LogIndex {
    const matches = (command: Uint8Array): boolean => {
      const found = decodeAuthAction(command);
      return found !== null && found === (action ?? found);
    };
    return this.#hosted.node.findLastUnapplied(matches, throughIndex);
  }

  /** Updates `isReady`, which also depends on the entries that the node has only received. */
  refresh(haveRulesChanged = false): void {
    const wasReady = this.isReady;
    if (!this.#isSettled && this.appliedIndex >= this.#awaitedIndex) this.#checkLog();
    if (!haveRulesChanged && this.isReady === wasReady) return;
    for (const listener of this.listeners) listener();
  }

  #checkLog(): void {
    const { node } = this.#hosted;
    const { id, configuration, configurationIndex, commitIndex } = node.status();
    const wasAdded = (each: Configuration): boolean => isMember(each, id) || isRetiredId(each, id);
    this.isReady = false;
    if (!wasAdded(configuration)) return;
    // A member does not wait for uncommitted changes, because it must serve without a quorum.
    const isCommitted = wasAdded(node.configuration("committed"));
    this.#awaitedIndex = this.findLastChange(isCommitted ? commitIndex : configurationIndex);
    this.isReady = this.appliedIndex >= this.#awaitedIndex;
    // The configuration at index 0 comes from a file, which may list a joining node as a founder.
    this.#isSettled = this.isReady && configurationIndex > 0 && configurationIndex <= commitIndex;
  }

  /** Returns true if the rules have changed since the last call. */
  #updateRules(): boolean {
    const { isEnabled, revision } = this.#hosted.machine.users();
    if (isEnabled === this.#rules.isEnabled && revision === this.#rules.revision) return false;
    this.#rules = { isEnabled, revision };
    this.#version += 1;
    return true;
  }
}
