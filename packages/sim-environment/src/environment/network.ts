/**
 * The virtual network. A message waits in its stream's bounded queue, is delayed, and may be
 * dropped, duplicated or reordered. Link faults have the same semantics as in packages/transport.
 * Individual messages can also be stepped manually.
 */
import { affects, copyOfMessage, NO_LINK_FAULT } from "@raftarium/faults";
import type { LinkView, LinkFault } from "@raftarium/faults";
import { BoundedStream, flightOf, ImpliedHeartbeats } from "@raftarium/node";
import type { Envelope, EnvelopeSink, QueueLimits } from "@raftarium/node";
import { messageKindOf, relayDelayOf, siteLatencyMs, type DelayedEvent } from "@raftarium/observer";
import type { MessageId, MessageKind, ObservationBody, SitePlacement } from "@raftarium/observer";
import type { Rng } from "../base/rng.ts";
import type { FaultCounts } from "../base/fault-counts.ts";
import type { NetworkSettings } from "../base/swarm-settings.ts";
import type { Timeline } from "../base/timeline.ts";
import { SlowLink } from "./slow-link.ts";

export interface NetworkRules extends Omit<NetworkSettings, "delayUsMin" | "jitterUs"> {
  /** Samples the latency of a message on a link without faults. */
  readonly latencyUs: (rng: Rng) => number;
  /** Samples the one-way latency of a forwarded client request or its response. */
  readonly requestUs: (rng: Rng) => number;
  /** Limits on the messages queued for a stream that is under backpressure. */
  readonly queues: QueueLimits;
  /** Number of unread messages at which a stream applies backpressure. */
  readonly unreadMax: number;
  /** The bandwidth of each link. By default, it is unlimited. */
  readonly linkBytesPerSecond?: number | undefined;
  /** The round trip that healed links keep. By default, they are fast. */
  readonly healedRoundTripMs?: number | undefined;
}

export interface NetworkPorts {
  readonly timeline: Timeline;
  readonly rng: Rng;
  readonly counts: FaultCounts;
  /**
   * Delivers a message, and calls `taken` once the process reads it. Returns false if the target is
   * not running.
   */
  readonly deliver: (envelope: Envelope, taken: () => void) => boolean;
  /**
   * Emits an observation about a message, or is null without an observer. It never affects the run.
   */
  readonly observe: ((envelope: Envelope, body: ObservationBody) => void) | null;
  /** Called with all active link faults whenever they change. */
  readonly linksChanged: (links: readonly LinkView[]) => void;
  /** Returns the sites, whose distances replace the latencies of the rules. */
  readonly sites?: () => SitePlacement | undefined;
}

export type MessageStep = "deliver" | "drop" | "duplicate" | "copy" | "hold";

interface InFlightMessage {
  readonly envelope: Envelope;
  readonly kind: MessageKind;
  readonly link: LinkState;
  /** Arrival time, or Infinity if the message is held until the user acts on it manually. */
  dueUs: number;
  readonly taken: () => void;
}

interface RelayedEvent extends Omit<DelayedEvent, "leftUs"> {
  readonly target: number;
  readonly dueUs: number;
}

/** The state of one directed link between two nodes. */
interface LinkState {
  readonly stream: BoundedStream;
  slow?: SlowLink;
  /** Active faults, whose effects are combined. */
  faults: readonly LinkFault[];
  /** If true, the link has low latency and ignores the run's background loss and duplication. */
  healed: boolean;
  /**
   * Arrival time of the last message in each FIFO queue (lane). If a fault targets specific message
   * kinds, each kind has its own lane.
   */
  readonly lanes: Map<MessageKind | "all", number>;
}

const NO_FAULTS: readonly LinkFault[] = [];
const NO_OP = (): void => undefined;
const STALE_US_MAX = [100_000, 1_000_000, 3_000_000];
/** A little jitter makes it unlikely that two messages arrive at the same time. */
const SITE_JITTER_US = [0, 50] as const;
const HEALED_US = [200, 300] as const;

export class Network {
  readonly #rules: NetworkRules;
  readonly #ports: NetworkPorts;
  /** Links indexed by source ID, then by target ID. */
  readonly #links: (LinkState | undefined)[][] = [];
  #faulty: readonly LinkView[] = [];
  /** In-flight messages in send order. There are few, so an array is faster than a set. */
  readonly #inFlight: InFlightMessage[] = [];
  /** The delayed requests and responses in flight, at whose arrival a manual step stops. */
  readonly #relayed = new Set<RelayedEvent>();
  #relayedCount = 0;
  #copyCount = 0;
  deliveredCount = 0;
  /** False to repeat a run of version 0.9.0 or earlier, where only a cut affected `pass`. */
  faultsDelayRequests = true;

  constructor(rules: NetworkRules, ports: NetworkPorts) {
    this.#rules = rules;
    this.#ports = ports;
  }

  send(envelope: Envelope): void {
    this.#link(envelope.source, envelope.target).stream.send(envelope);
  }

  /**
   * Carries a forwarded request or its response, and calls `arrive` unless the link is cut. Returns
   * true if sites or a fault delay it.
   */
  pass(kind: "request" | "response", source: number, target: number, arrive: () => void): boolean {
    const { timeline, rng, sites } = this.#ports;
    const currentFault = (): LinkFault =>
      this.#link(source, target)
        .faults.filter(({ messageKinds }) => messageKinds.length === 0)
        .reduce(combineFaults, NO_LINK_FAULT);
    if (currentFault().cut) return false;
    const fault = this.faultsDelayRequests ? currentFault() : undefined;
    const { delayMs, jitterMs } = relayDelayOf(sites?.(), fault, source, target);
    const delayUs = Math.round((delayMs + (jitterMs === 0 ? 0 : jitterMs * rng.fraction())) * 1000);
    const afterUs = this.#rules.requestUs(rng) + delayUs;
    this.#relayedCount += 1;
    const relayed = {
      id: this.#relayedCount,
      kind,
      source,
      target,
      dueUs: timeline.nowUs() + afterUs,
    };
    if (delayUs > 0) this.#relayed.add(relayed);
    timeline.after(afterUs, () => {
      this.#relayed.delete(relayed);
      if (!currentFault().cut) arrive();
    });
    return delayUs > 0;
  }

  /** Returns the mean time by which faults delay a heartbeat on this link. */
  addedDelayMs(source: number, target: number): number {
    const { delayMs, jitterMs } = faultOf(this.#link(source, target), "heartbeat");
    return delayMs + jitterMs / 2;
  }

  /** Replaces all link faults. Multiple faults on one link are combined. */
  setFaults(links: readonly LinkView[]): void {
    for (const { source, target } of this.#faulty) this.#link(source, target).faults = NO_FAULTS;
    this.#faulty = [];
    this.addFaults(links);
  }

  /** Adds link faults, which stay active until they are passed to `endFaults`. */
  addFaults(links: readonly LinkView[]): void {
    for (const faulty of links) {
      const link = this.#link(faulty.source, faulty.target);
      link.faults = [...link.faults, faulty];
    }
    this.#faulty = [...this.#faulty, ...links];
    this.#ports.linksChanged(this.#faulty);
    if (!this.#rules.cutsStopFlying) return;
    const lost = this.#inFlight.filter(({ link, kind }) => faultOf(link, kind).cut);
    for (const inFlight of lost) this.#drop(inFlight, "cut");
  }

  endFaults(links: readonly LinkView[]): void {
    const isLeft = (faulty: LinkFault): boolean =>
      !links.some((processExited) => processExited === faulty);
    for (const { source, target } of links) {
      const link = this.#link(source, target);
      link.faults = link.faults.filter(isLeft);
    }
    this.#faulty = this.#faulty.filter(isLeft);
    this.#ports.linksChanged(this.#faulty);
  }

  /** Removes all faults, loss and duplication from the links among the given nodes. */
  heal(nodeIds: readonly number[]): void {
    for (const source of nodeIds) {
      for (const target of nodeIds) if (source !== target) this.#link(source, target).healed = true;
    }
    const isAmong = ({ source, target }: LinkView): boolean =>
      nodeIds.includes(source) && nodeIds.includes(target);
    this.setFaults(this.#faulty.filter((faulty) => !isAmong(faulty)));
  }

  /**
   * Resets the outgoing streams of an exited process. With `cutsStopFlying`, also drops the
   * messages in flight to it.
   */
  processExited(nodeId: number): void {
    for (const link of this.#links[nodeId] ?? []) if (link !== undefined) this.#connect(link);
    if (!this.#rules.cutsStopFlying) return;
    const lost = this.#inFlight.filter(({ envelope }) => envelope.target === nodeId);
    for (const inFlight of lost) this.#removeInFlight(inFlight);
  }

  /** Replaces the stream from `source` to `target` after `source` notices that it broke. */
  reconnect(source: number, target: number): void {
    this.#connect(this.#link(source, target));
  }

  /** Returns the time of the next arrival, or Infinity if none is scheduled. */
  nextUs(): number {
    let nextUs = Infinity;
    for (const { dueUs } of [...this.#inFlight, ...this.#relayed]) nextUs = Math.min(nextUs, dueUs);
    return nextUs;
  }

  /** Returns the delayed requests and responses that are on their way to a node. */
  delayedEventsTo(nodeId: number): DelayedEvent[] {
    const nowUs = this.#ports.timeline.nowUs();
    return [...this.#relayed]
      .filter(({ target }) => target === nodeId)
      .map(({ id, kind, source, dueUs }) => ({ id, kind, source, leftUs: dueUs - nowUs }));
  }

  /**
   * Injects an in-flight message copied from another cluster. If `leftUs` is infinite, the message
   * is held instead of delivered.
   */
  inject(envelope: Envelope, leftUs: number): void {
    const link = this.#link(envelope.source, envelope.target);
    const kind = messageKindOf(envelope.message);
    const dueUs = this.#ports.timeline.nowUs() + leftUs;
    const lane = this.#laneOf(kind, faultOf(link, kind));
    if (lane !== null && dueUs < Infinity) link.lanes.set(lane, dueUs);
    this.#scheduleArrival({ envelope, kind, link, dueUs, taken: NO_OP });
  }

  /** Returns the in-flight messages in order of arrival time. */
  inFlightMessages(): { readonly envelope: Envelope; readonly leftUs: number | null }[] {
    const nowUs = this.#ports.timeline.nowUs();
    return this.#inFlight
      .toSorted((a, b) => (a.dueUs === b.dueUs ? 0 : a.dueUs - b.dueUs))
      .map(({ envelope, dueUs }) => ({
        envelope,
        leftUs: dueUs === Infinity ? null : dueUs - nowUs,
      }));
  }

  /** Re-emits the arrival time of every in-flight message to the observer. */
  emitAll(): void {
    for (const inFlight of this.#inFlight) this.#emitArriving(inFlight);
  }

  /** Delivers, drops, duplicates, copies or holds a message. Returns false if it is not in flight. */
  step(id: MessageId, operation: MessageStep): boolean {
    for (const inFlight of this.#inFlight) {
      if (!hasId(inFlight.envelope, id)) continue;
      if (operation === "hold") {
        inFlight.dueUs = Infinity;
        this.#emitArriving(inFlight);
      } else if (operation === "drop") this.#drop(inFlight, "stepped");
      else if (operation === "duplicate") this.#deliver({ ...inFlight, taken: NO_OP });
      else if (operation === "copy") this.#copy(inFlight);
      else {
        this.#removeInFlight(inFlight);
        this.#deliver(inFlight);
      }
      return true;
    }
    return false;
  }

  /** Puts a copy in flight just behind the original. */
  #copy(original: InFlightMessage): void {
    this.#copyCount += 1;
    const envelope = copyOfMessage(original.envelope, this.#copyCount);
    this.#scheduleArrival({ ...original, envelope, dueUs: original.dueUs + 1, taken: NO_OP });
  }

  #link(source: number, target: number): LinkState {
    this.#links[source] ??= [];
    const row = this.#links[source];
    const known = row[target];
    if (known !== undefined) return known;
    const stream = new BoundedStream(this.#rules.queues, {
      onDropped: (envelope, reason) => {
        this.#ports.counts.add(reason === "overflow" ? "message crowded out" : "message dropped");
        this.#emitDropped(envelope, "loss");
      },
    });
    const link = { stream, faults: NO_FAULTS, healed: false, lanes: new Map() };
    this.#connect(link);
    row[target] = link;
    return link;
  }

  /** Limits the bandwidth of one link until its stream is replaced. */
  throttle(source: number, target: number, bytesPerSecond: number): void {
    this.#connect(this.#link(source, target), bytesPerSecond);
  }

  #connect(link: LinkState, linkBytesPerSecond = this.#rules.linkBytesPerSecond): void {
    link.stream.close();
    const transmit = (envelope: Envelope, taken: () => void): void =>
      this.#transmit(link, envelope, taken);
    const { unreadMax } = this.#rules;
    if (linkBytesPerSecond === undefined)
      return link.stream.attach(new Stream(unreadMax, transmit));
    for (const envelope of link.slow?.close() ?? []) this.#emitDropped(envelope, "loss");
    const { timeline } = this.#ports;
    const heartbeats = new ImpliedHeartbeats();
    const slow = new SlowLink(linkBytesPerSecond, { timeline, heartbeats, transmit });
    link.slow = slow;
    link.stream.attach(new Stream(unreadMax, (envelope, taken) => slow.send(envelope, taken)));
  }

  /** Applies faults to a message and sends it. `taken` is called once it is read or dropped. */
  #transmit(link: LinkState, envelope: Envelope, taken: () => void): void {
    const { rng, counts } = this.#ports;
    const kind = messageKindOf(envelope.message);
    const fault = faultOf(link, kind);
    const { dropRate, duplicateRate } = link.healed ? fault : this.#rules;
    if (fault.cut) {
      counts.add("message lost in a cut");
      this.#emitDropped(envelope, "cut");
      taken();
    } else if (rng.happens(dropRate) || rng.happens(fault.dropRate)) {
      counts.add("message dropped");
      this.#emitDropped(envelope, "loss");
      taken();
    } else {
      this.#sendDelayed(link, envelope, kind, fault, taken);
      if (!link.healed && rng.happens(this.#rules.staleRate ?? 0))
        this.#sendStale(link, envelope, kind);
      if (!rng.happens(duplicateRate) && !rng.happens(fault.duplicateRate)) return;
      counts.add("message duplicated");
      this.#sendDelayed(link, envelope, kind, fault, NO_OP);
    }
  }

  /** Sends a copy of a message that later messages overtake, possibly by several terms. */
  #sendStale(link: LinkState, envelope: Envelope, kind: MessageKind): void {
    const { timeline, rng, counts } = this.#ports;
    counts.add("message delivered again much later");
    const dueUs = timeline.nowUs() + rng.integer(1, rng.pick(STALE_US_MAX));
    this.#scheduleArrival({ envelope, kind, link, dueUs, taken: NO_OP });
  }

  #sendDelayed(
    link: LinkState,
    envelope: Envelope,
    kind: MessageKind,
    fault: LinkFault,
    taken: () => void,
  ): void {
    const { timeline, rng } = this.#ports;
    const jitterUs = fault.jitterMs === 0 ? 0 : fault.jitterMs * 1000 * rng.fraction();
    const distanceUs = ((this.#rules.healedRoundTripMs ?? 0) * 1000) / 2;
    const latencyUs =
      this.#siteLatencyUs(envelope.source, envelope.target) ??
      (link.healed ? distanceUs + rng.integer(...HEALED_US) : this.#rules.latencyUs(rng));
    const delayUs = Math.round(latencyUs + fault.delayMs * 1000 + jitterUs);
    let dueUs = timeline.nowUs() + Math.max(1, delayUs);
    const lane = this.#laneOf(kind, fault);
    if (lane !== null) {
      dueUs = Math.max(dueUs, link.lanes.get(lane) ?? 0);
      link.lanes.set(lane, dueUs);
    }
    this.#scheduleArrival({ envelope, kind, link, dueUs, taken });
  }

  /** Samples the latency between the sites of two nodes. Returns null without sites. */
  #siteLatencyUs(source: number, target: number): number | null {
    const sites = this.#ports.sites?.();
    if (sites === undefined) return null;
    const jitterUs = this.#ports.rng.integer(...SITE_JITTER_US);
    return Math.round(siteLatencyMs(sites, source, target) * 1000) + jitterUs;
  }

  /**
   * Returns the FIFO queue (lane) that orders a message, or null if the message may be reordered.
   * If a link fault targets specific message kinds, each kind has its own lane, so that other
   * messages can overtake the affected ones.
   */
  #laneOf(kind: MessageKind, { jitterMs, messageKinds }: LinkFault): MessageKind | "all" | null {
    if (this.#rules.reorder || jitterMs > 0) return null;
    return messageKinds.length === 0 ? "all" : kind;
  }

  #scheduleArrival(inFlight: InFlightMessage): void {
    const { timeline } = this.#ports;
    const { dueUs } = inFlight;
    this.#inFlight.push(inFlight);
    this.#emitArriving(inFlight);
    if (dueUs === Infinity) return;
    timeline.after(dueUs - timeline.nowUs(), () => {
      // The message may have been delivered, dropped or held manually in the meantime.
      if (inFlight.dueUs === dueUs && this.#removeInFlight(inFlight)) this.#deliver(inFlight);
    });
  }

  /** Removes a message from the in-flight list. Returns false if it was not in the list. */
  #removeInFlight(inFlight: InFlightMessage): boolean {
    const position = this.#inFlight.indexOf(inFlight);
    if (position >= 0) this.#inFlight.splice(position, 1);
    return position >= 0;
  }

  #deliver({ envelope, taken }: InFlightMessage): void {
    this.deliveredCount += 1;
    if (this.#ports.deliver(envelope, taken)) return;
    this.#emitDropped(envelope, "loss");
    taken();
  }

  #drop(inFlight: InFlightMessage, reason: "cut" | "stepped"): void {
    this.#removeInFlight(inFlight);
    if (reason === "cut") this.#ports.counts.add("message lost in a cut");
    this.#emitDropped(inFlight.envelope, reason);
    inFlight.taken();
  }

  #emitArriving({ envelope, dueUs }: InFlightMessage): void {
    const dueAtUs = dueUs === Infinity ? 0 : dueUs;
    this.#ports.observe?.(envelope, { kind: "message-arriving", ...flightOf(envelope), dueAtUs });
  }

  #emitDropped(envelope: Envelope, reason: "cut" | "loss" | "stepped"): void {
    this.#ports.observe?.(envelope, { kind: "message-dropped", ...flightOf(envelope), reason });
  }
}

/** One direction of a connection. It applies backpressure while too many messages are unread. */
class Stream implements EnvelopeSink {
  readonly #unreadMax: number;
  readonly #transmit: (envelope: Envelope, taken: () => void) => void;
  #unread = 0;
  #isFull = false;
  #onDrain: (() => void) | null = null;

  constructor(unreadMax: number, transmit: (envelope: Envelope, taken: () => void) => void) {
    this.#unreadMax = unreadMax;
    this.#transmit = transmit;
  }

  write(envelope: Envelope, written: () => void): boolean {
    this.#unread += 1;
    this.#transmit(envelope, () => {
      this.#unread -= 1;
      written();
      if (!this.#isFull || this.#unread >= this.#unreadMax) return;
      this.#isFull = false;
      this.#onDrain?.();
    });
    this.#isFull = this.#unread >= this.#unreadMax;
    return !this.#isFull;
  }

  on(_event: "drain", listener: () => void): void {
    this.#onDrain = listener;
  }

  off(): void {
    this.#onDrain = null;
  }
}

/** Combines all faults of a link that affect the given kind of message. */
function faultOf({ faults }: LinkState, kind: MessageKind): LinkFault {
  let all = NO_LINK_FAULT;
  for (const fault of faults) {
    if (!affects(fault, kind)) continue;
    all = all === NO_LINK_FAULT ? fault : combineFaults(all, fault);
  }
  return all;
}

function combineFaults(one: LinkFault, other: LinkFault): LinkFault {
  return {
    cut: one.cut || other.cut,
    delayMs: one.delayMs + other.delayMs,
    jitterMs: one.jitterMs + other.jitterMs,
    dropRate: Math.max(one.dropRate, other.dropRate),
    duplicateRate: Math.max(one.duplicateRate, other.duplicateRate),
    messageKinds: [...one.messageKinds, ...other.messageKinds],
  };
}

function hasId({ source, incarnation, sequence }: Envelope, id: MessageId): boolean {
  return source === id.source && incarnation === id.incarnation && sequence === id.sequence;
}
