/** Collects the reasons to distrust all findings of a run, including those that came earlier. */
import { dropOldest } from "@raftarium/observer";
import type { JsonObject } from "../events.ts";
import { canonicalCommandText, integerOf, nodeNameOf, parseMicroseconds } from "../fields.ts";
import { isAddress, peerList } from "../membership.ts";
import { NODES_MAX } from "../node-names.ts";
import { SKIP_REASONS, skipReasonOfWarning, type InputPosition } from "../skips.ts";
import type { Ambiguity } from "./run-separation.ts";

export class InstrumentationWarnings {
  /** Set if the instrumentation reports that it may have read the wrong fields. */
  #mapping: Ambiguity | null = null;
  /**
   * Set if the state was changed without the node's mutex, so a printed state may be inconsistent.
   */
  #lock: Ambiguity | null = null;
  #logEnd: Ambiguity | null = null;
  /** The members according to the first `start` event that lists them. */
  #cluster: string | null = null;
  #disagreement: InputPosition | null = null;
  /** The source of each node's first event. */
  readonly #sources = new Map<string | null, number>();
  /** Set if a node has events in several sources. */
  #split: Ambiguity | null = null;
  /** The last term of each node of a library, whose log has no markers for a new cluster. */
  readonly #terms = new Map<string | null, number>();
  /** The first line at which each of those nodes may have begun again without its state. */
  readonly #newStarts = new Map<string | null, InputPosition>();
  /** The text of each node's last `start` and `applied` events. */
  readonly #lastEvents = new Map<string, string>();
  #repetition: Ambiguity | null = null;
  #hasMembershipChanges = false;
  #hasMessageToSelf = false;

  /** Set if the printed logs may include deleted entries, so that they prove no violation. */
  get logEnd(): Ambiguity | null {
    return this.#logEnd;
  }

  take(event: JsonObject, position: InputPosition): void {
    const { raft, node, peers, to, about, reason } = event;
    if (raft === "start" || raft === "state") this.#takeSource(nodeNameOf(node), position);
    if (raft === "state" && event["library"] === true) this.#takeLibraryState(event, position);
    if (event["library"] !== true) this.#detectRepetition(event, position);
    if (raft === "doubt") {
      const text = nodeNameOf(reason) ?? "the instrumentation doubts its own output";
      // Omit the excerpt of the line, because it would only repeat the reason.
      const bare = { ...position, text: "" };
      if (about === "lock")
        this.#lock ??= { skip: skipReasonOfWarning("lock", text), position: bare };
      else if (about === "logEnd")
        this.#logEnd ??= { skip: skipReasonOfWarning(about, text), position: bare };
      else {
        const skip = skipReasonOfWarning(about === "binding" ? about : "mapping", text);
        this.#mapping ??= { skip, position: bare };
      }
    } else if (raft === "send") this.#hasMessageToSelf ||= nodeNameOf(to) === nodeNameOf(node);
    else if (raft === "start") this.#takeStart(nodeNameOf(node) ?? "", peers, position);
    else this.#hasMembershipChanges ||= Array.isArray(peers);
  }

  /** A copy of a `start` or an `applied` event would look like a restart or a second application. */
  #detectRepetition(event: JsonObject, position: InputPosition): void {
    const { raft, node, us, life } = event;
    const hasTime = parseMicroseconds(us) !== null;
    // A real restart follows a state, and its event is identical unless it has a time and an id.
    if (raft === "state" && (!hasTime || life === undefined))
      this.#lastEvents.delete(`start ${nodeNameOf(node)}`);
    if (raft !== "start" && (raft !== "applied" || !hasTime)) return;
    const [key, text] = [`${raft} ${nodeNameOf(node)}`, canonicalCommandText(event)];
    if (this.#lastEvents.get(key) === text)
      this.#repetition ??= { skip: SKIP_REASONS.repeatedEvent, position };
    this.#lastEvents.set(key, text);
    dropOldest(this.#lastEvents, 2 * NODES_MAX);
  }

  #takeSource(name: string | null, position: InputPosition): void {
    if (this.#sources.size < NODES_MAX && !this.#sources.has(name))
      this.#sources.set(name, position.source);
    if ((this.#sources.get(name) ?? position.source) !== position.source)
      this.#split ??= { skip: SKIP_REASONS.splitNode, position };
  }

  #takeLibraryState({ node, term: printed, mayBeNew }: JsonObject, position: InputPosition): void {
    const name = nodeNameOf(node);
    if (!this.#sources.has(name)) return;
    const lastTerm = this.#terms.get(name) ?? 0;
    const term = integerOf(printed) ?? lastTerm;
    this.#terms.set(name, term);
    if ((mayBeNew === true || term < lastTerm) && !this.#newStarts.has(name))
      this.#newStarts.set(name, position);
  }

  #takeStart(name: string, peers: unknown, position: InputPosition): void {
    const list = peerList(peers) ?? [];
    // Lists of addresses cannot be compared, because each node omits its own address.
    if (list.length === 0 || list.some(isAddress)) return;
    const cluster = [...new Set([name, ...list])].toSorted().join();
    this.#cluster ??= cluster;
    if (cluster !== this.#cluster) this.#disagreement ??= position;
  }

  /**
   * Returns the warning that makes the run inconclusive, or null. Warnings that can only cause
   * false positives are ignored in a run without a violation.
   *
   * @param isMixed true if the run contains several clusters, which explains different peers.
   */
  first(hasViolation: boolean, isMixed: boolean): Ambiguity | null {
    if (this.#mapping !== null) return this.#mapping;
    if (this.#repetition !== null) return this.#repetition;
    const position = this.#hasMembershipChanges || isMixed ? null : this.#disagreement;
    if (position !== null && this.#hasMessageToSelf)
      return { skip: SKIP_REASONS.peersIncludeSelf, position };
    if (!hasViolation) return null;
    const [newStart] = this.#newStarts.values();
    // Several files are counted instead of their nodes, each of which may have an address and an id.
    const renewed = new Set(Array.from(this.#newStarts.values(), ({ source }) => source));
    const isRenewed =
      renewed.size > 1
        ? renewed.size === new Set(this.#sources.values()).size
        : this.#newStarts.size === this.#terms.size;
    if (newStart !== undefined && isRenewed)
      return { skip: SKIP_REASONS.libraryRestart, position: newStart };
    if (position === null) return this.#lock ?? this.#split;
    return { skip: SKIP_REASONS.peersDisagree, position };
  }
}
