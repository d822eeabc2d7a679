/**
 * Injects faults into a node's incoming links. Faults are applied on the receiving side, so a
 * message in flight survives a crash of its sender and is lost if the link is cut meanwhile. Only
 * nodes that run in the playground have a gate.
 *
 * Delays are in cluster time, measured from the send time on the monotonic clock that all processes
 * on the host share. A fault's delay adds to the latency of sites or of slow motion.
 */
import {
  NO_LINK_FAULT,
  affects,
  copyOfMessage,
  type LinkView,
  type LinkFault,
} from "@raftarium/faults";
import { flightOf, type Envelope } from "@raftarium/node";
import {
  baseLatencyMs,
  isCut,
  messageKindOf,
  relayDelayOf,
  type DelayedEvent,
  type LatencySettings,
  type MessageId,
  type MessageKind,
  type ObservationBody,
} from "@raftarium/observer";
import { ClusterClock } from "./cluster-clock.ts";

/**
 * Messages due within this much wall-clock time are delivered now, because timers are not precise
 * enough to wait for them.
 */
const SLACK_US = 500;
/**
 * The maximum timer duration. A cap is needed because Node.js fires a timer of 2^31 ms or more
 * immediately.
 */
const TIMER_MS_MAX = 1_000_000_000;
/** Further relayed requests are lost, so that a very long delay cannot exhaust the memory. */
const RELAYED_MAX = 100_000;

export interface GateSettings extends LatencySettings {
  /** The ratio of cluster time to real time, above 0. For example, 0.05 is twenty times slower. */
  readonly speed: number;
  readonly frozen: boolean;
  /** All faulty links in the cluster. Links that lead to other nodes are ignored. */
  readonly links: readonly LinkView[];
}

export type StepAction = "deliver" | "drop" | "duplicate" | "copy" | "hold";

export interface GateOptions {
  readonly nodeId: number;
  /** Returns the host's monotonic time in microseconds, from the clock that stamps envelopes. */
  readonly nowUs: () => number;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  /** True if senders run on other hosts. Delays are then measured from a message's arrival. */
  readonly clocksDiffer?: boolean;
  /**
   * Called before faults are applied to a received message, so that the caller can first account
   * for a pause of the process.
   */
  readonly beforeReceive?: () => void;
}

/** Receives the messages that the link gate delivers and the observations that it emits. */
export interface GateOutput {
  deliver(envelope: Envelope): void;
  /** Returns the current observer, or null if none is attached. */
  observer(): ((body: ObservationBody) => void) | null;
}

interface HeldMessage {
  readonly envelope: Envelope;
  readonly kind: MessageKind;
  /**
   * The key of the message's ordering group: messages with the same key are delivered in order. If
   * null, the message may be reordered freely.
   */
  readonly lane: string | null;
  /** The delivery time, in cluster microseconds. */
  readonly due: number;
}

interface RelayedEvent extends Omit<DelayedEvent, "leftUs"> {
  readonly due: number;
  readonly deliver: () => void;
}

/**
 * Applies link faults to incoming messages. The gate is frozen until the first `configure`, so that
 * no message passes before its faults are known.
 */
export class LinkGate {
  readonly #options: GateOptions;
  readonly #clock: ClusterClock;
  /** The held messages, sorted by due time and then by arrival. */
  #held: HeldMessage[] = [];
  /** The relayed requests and responses that are on their way, sorted like `#held`. */
  #relayed: RelayedEvent[] = [];
  #relayedCount = 0;
  #faults = new Map<number, LinkView>();
  #latency: LatencySettings = { speed: 1 };
  #output: GateOutput | null = null;
  #timer: NodeJS.Timeout | null = null;
  #timerDue = 0;
  #copyCount = 0;

  constructor(options: GateOptions) {
    this.#options = options;
    this.#clock = new ClusterClock(options.nowUs);
  }

  get heldCount(): number {
    return this.#held.length;
  }

  /** Sets the destination of delivered messages. The transport calls this once. */
  connect(output: GateOutput): void {
    this.#output = output;
  }

  /** Replaces all settings, which also apply to messages in flight. This method is idempotent. */
  configure(settings: GateSettings): void {
    const { speed, frozen, links } = settings;
    if (!(Number.isFinite(speed) && speed > 0)) {
      throw new RangeError(`cannot set the speed: expected a number above 0, got ${speed}`);
    }
    const incoming = links.filter(({ target }) => target === this.#options.nodeId);
    this.#faults = new Map(incoming.map((link) => [link.source, link]));
    this.#latency = settings;
    this.#dropCutMessages();
    if (this.#clock.set(speed, frozen)) {
      this.#disarm();
      for (const held of this.#held) this.#emitArriving(held);
    }
    this.#arm();
  }

  /** Returns true if the gate passes all messages of a node at once. */
  isTransparent(source: number): boolean {
    return !this.#clock.frozen && !this.#faults.has(source);
  }

  /** Applies the link's faults to an envelope received from the network. */
  receive(envelope: Envelope): void {
    this.#options.beforeReceive?.();
    const kind = messageKindOf(envelope.message);
    const fault = this.#faultOf(envelope.source, kind);
    if (fault.cut) this.#drop(envelope, "cut");
    else if (this.#happens(fault.dropRate)) this.#drop(envelope, "loss");
    else {
      this.#deliverOrHold(envelope, kind, fault);
      if (this.#happens(fault.duplicateRate)) this.#deliverOrHold(envelope, kind, fault);
    }
  }

  /**
   * Delays a request that a peer has relayed, or a peer's response to one. On a link without a
   * delay, `deliver` is called at once, even while time is frozen. The caller checks for a cut, so
   * it also gets at once what was sent during one.
   */
  relay(kind: "request" | "response", source: number, deliver: () => void): void {
    const { nodeId, random, beforeReceive } = this.#options;
    const fault = this.#faults.get(source);
    const { delayMs, jitterMs } = relayDelayOf(this.#latency.sites, fault, source, nodeId);
    if (delayMs + jitterMs === 0 || isCut(fault)) return deliver();
    if (this.#relayed.length >= RELAYED_MAX) return;
    beforeReceive?.();
    this.delay({ kind, source }, delayMs + jitterMs * random(), deliver);
  }

  /** Calls `deliver` after a cluster time. Stepping treats it like a relayed request. */
  delay(event: Pick<DelayedEvent, "kind" | "source">, delayMs: number, deliver: () => void): void {
    this.#relayedCount += 1;
    const due = this.#clock.nowUs() + delayMs * 1000;
    const before = this.#relayed.findLastIndex((other) => other.due <= due);
    this.#relayed.splice(before + 1, 0, { ...event, id: this.#relayedCount, due, deliver });
    this.#arm();
  }

  /** Returns the first `countMax` events of `relay` and `delay`, earliest first. */
  delayedEvents(countMax: number): DelayedEvent[] {
    const nowUs = this.#clock.nowUs();
    return this.#relayed.slice(0, countMax).map(({ id, kind, source, due }) => ({
      id,
      kind,
      source,
      leftUs: Math.max(0, Math.round(due - nowUs)),
    }));
  }

  /** Delivers the next relayed request or response, whether or not it is due. */
  deliverRelayed(): void {
    this.#relayed.shift()?.deliver();
  }

  /**
   * Applies an action to one message that the link gate is holding: deliver it, drop it, deliver it
   * and keep a copy, queue a copy behind it, or hold it until the next `step` call regardless of time.
   * Returns false if the gate does not hold the message.
   */
  step(id: MessageId, action: StepAction): boolean {
    const held = this.#held.find(({ envelope }) => sameId(envelope, id));
    if (held === undefined) return false;
    if (action === "copy") {
      this.#copyCount += 1;
      this.#hold({ ...held, envelope: copyOfMessage(held.envelope, this.#copyCount) });
      return true;
    }
    this.#held.splice(this.#held.indexOf(held), 1);
    if (action === "drop") this.#drop(held.envelope, "stepped");
    // Take the message out of its link's delivery order, so that later messages do not wait for it.
    else if (action === "hold") this.#hold({ ...held, lane: null, due: Infinity });
    else {
      this.#output?.deliver(held.envelope);
      if (action === "duplicate") this.#hold(held);
    }
    this.#arm();
    return true;
  }

  /**
   * Returns the messages that the link gate is holding, each with its remaining delay in cluster
   * time. The delay is null for a message that is held until `step` is called.
   */
  waiting(): { readonly envelope: Envelope; readonly leftUs: number | null }[] {
    const nowUs = this.#clock.nowUs();
    return this.#held.map(({ envelope, due }) => ({
      envelope,
      leftUs: due === Infinity ? null : Math.max(0, Math.round(due - nowUs)),
    }));
  }

  /** Advances cluster time while the link gate is frozen, without delivering any message. */
  pass(us: number): void {
    this.#clock.advance(us);
    for (const held of this.#held) this.#emitArriving(held);
  }

  /** Discards all messages that the link gate is holding back. */
  close(): void {
    this.#held = [];
    this.#relayed = [];
    this.#arm();
  }

  #faultOf(source: number, kind: MessageKind): LinkFault {
    const fault = this.#faults.get(source);
    return fault !== undefined && affects(fault, kind) ? fault : NO_LINK_FAULT;
  }

  #happens(rate: number): boolean {
    return rate > 0 && this.#options.random() < rate;
  }

  /** Delivers the message immediately if it is due, and holds it otherwise. */
  #deliverOrHold(envelope: Envelope, kind: MessageKind, fault: LinkFault): void {
    const lane = laneOf(envelope, kind, fault);
    const due = this.#dueUs(envelope, fault, lane);
    if (this.#clock.frozen || due > this.#clock.nowUs()) {
      this.#hold({ envelope, kind, lane, due });
      this.#arm();
      return;
    }
    // Deliver overdue messages first, because their timer may not have fired yet.
    this.#release();
    this.#output?.deliver(envelope);
  }

  #dueUs(envelope: Envelope, fault: LinkFault, lane: string | null): number {
    const baseMs = baseLatencyMs(this.#latency, envelope.source, this.#options.nodeId);
    const jitterMs = fault.jitterMs > 0 ? fault.jitterMs * this.#options.random() : 0;
    const delayUs = (fault.delayMs + jitterMs + baseMs) * 1000;
    const elapsedUs = this.#options.clocksDiffer ? 0 : this.#clock.sinceUs(envelope.sentAtUs);
    const leftUs = Math.max(0, delayUs - elapsedUs);
    const due = this.#clock.nowUs() + leftUs;
    if (lane === null) return due;
    return Math.max(due, this.#held.findLast((held) => held.lane === lane)?.due ?? due);
  }

  #hold(held: HeldMessage): void {
    // Search from the end, because a new message is nearly always due last.
    const before = this.#held.findLastIndex(({ due }) => due <= held.due);
    this.#held.splice(before + 1, 0, held);
    this.#emitArriving(held);
  }

  #dropCutMessages(): void {
    const held = this.#held;
    const isLost = ({ envelope, kind }: HeldMessage): boolean =>
      this.#faultOf(envelope.source, kind).cut;
    this.#held = held.filter((message) => !isLost(message));
    for (const { envelope } of held.filter(isLost)) this.#drop(envelope, "cut");
  }

  #drop(envelope: Envelope, reason: "cut" | "loss" | "stepped"): void {
    const observe = this.#output?.observer() ?? null;
    if (observe === null) return;
    observe({ kind: "message-dropped", ...flightOf(envelope), reason });
  }

  #emitArriving({ envelope, due }: HeldMessage): void {
    const observe = this.#output?.observer() ?? null;
    if (observe === null) return;
    const flight = flightOf(envelope);
    if (due === Infinity) observe({ kind: "message-arriving", ...flight, dueAtUs: 0 });
    else if (this.#clock.frozen) {
      const leftUs = Math.max(0, Math.round(due - this.#clock.nowUs()));
      observe({ kind: "message-arriving", ...flight, dueAtUs: 0, leftUs });
    } else {
      const dueAtUs = Math.round(this.#clock.toWallUs(due));
      observe({ kind: "message-arriving", ...flight, dueAtUs });
    }
  }

  #release(): void {
    const by = this.#clock.nowUs() + SLACK_US * this.#clock.speed;
    while (!this.#clock.frozen && this.#held[0] !== undefined && this.#held[0].due <= by) {
      const [{ envelope }] = this.#held.splice(0, 1) as [HeldMessage];
      this.#output?.deliver(envelope);
    }
    while (!this.#clock.frozen && (this.#relayed[0]?.due ?? Infinity) <= by) this.deliverRelayed();
  }

  /** Sets the single timer for the earliest due message. */
  #arm(): void {
    const due = this.#clock.frozen
      ? Infinity
      : Math.min(this.#held[0]?.due ?? Infinity, this.#relayed[0]?.due ?? Infinity);
    if (this.#timer !== null && due === this.#timerDue) return;
    this.#disarm();
    if (due === Infinity) return;
    const waitMs = (this.#clock.toWallUs(due) - this.#options.nowUs()) / 1000;
    const timerMs = Math.min(Math.max(0, Math.round(waitMs)), TIMER_MS_MAX);
    this.#timerDue = due;
    this.#timer = setTimeout(() => {
      this.#timer = null;
      this.#release();
      this.#arm();
    }, timerMs);
  }

  #disarm(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
  }
}

/**
 * Returns the key of the message's ordering group, within which messages are delivered in order.
 * Returns null if the link has jitter. A fault limited to certain message kinds uses one group per
 * kind, so that other kinds can overtake.
 */
function laneOf(envelope: Envelope, kind: MessageKind, fault: LinkFault): string | null {
  if (fault.jitterMs > 0) return null;
  return fault.messageKinds.length === 0 ? `${envelope.source}` : `${envelope.source} ${kind}`;
}

function sameId(envelope: Envelope, id: MessageId): boolean {
  return (
    envelope.source === id.source &&
    envelope.incarnation === id.incarnation &&
    envelope.sequence === id.sequence
  );
}
