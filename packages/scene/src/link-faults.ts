/** Separates the fault that the links share, which is stated once, from each link's exceptions. */
import { formatDuration } from "@raftarium/narration";
import { isCut, linkKey, type ClusterView, type LinkView } from "@raftarium/observer";

const PARTS = ["cut", "delay", "loss", "duplicates"] as const;

/** The text of each part of a fault. A part that does not apply is empty. */
type FaultTexts = Record<(typeof PARTS)[number], string>;

const NO_TEXTS: Readonly<FaultTexts> = { cut: "", delay: "", loss: "", duplicates: "" };

/** A part is shared above this fraction of the links, which one node's links never exceed. */
const SHARED_FRACTION = 2 / 3;

/** The ways in which one direction of a link differs from the shared fault. */
export interface LinkException {
  /** The label, such as "+120 ms, 30 % lost" or "no delay". */
  readonly text: string;
  readonly delayMs: number;
  readonly isLossy: boolean;
}

function textsOf(link: LinkView | undefined): FaultTexts {
  if (link === undefined) return NO_TEXTS;
  const { cut, delayMs, jitterMs, dropRate, duplicateRate, messageKinds } = link;
  const longest = jitterMs > 0 ? ` to ${formatDuration(delayMs + jitterMs)}` : "";
  return {
    cut: cut && messageKinds.length > 0 ? `cut (${messageKinds.join(", ")})` : "",
    delay: delayMs + jitterMs > 0 ? `+${formatDuration(delayMs)}${longest}` : "",
    loss: dropRate > 0 ? `${Math.round(dropRate * 100)} % lost` : "",
    duplicates: duplicateRate > 0 ? `${Math.round(duplicateRate * 100)} % twice` : "",
  };
}

function linkKeysOf({ nodes }: ClusterView): readonly string[] {
  return nodes.flatMap((source) =>
    nodes.filter((node) => node !== source).map(({ nodeId }) => linkKey(source.nodeId, nodeId)),
  );
}

function sharedTextsOf(view: ClusterView): FaultTexts {
  if (view.nodes.length < 3 || view.links.size === 0) return NO_TEXTS;
  const links = linkKeysOf(view).map((key) => view.links.get(key));
  const uncut = links.filter((link) => !isCut(link)).map(textsOf);
  const shared = { ...NO_TEXTS };
  for (const part of PARTS) {
    // A text that most links have is also the median.
    const sorted = uncut.map((texts) => texts[part]).toSorted();
    const median = sorted[Math.floor(sorted.length / 2)] ?? "";
    const count = sorted.filter((text) => text === median).length;
    if (count > sorted.length * SHARED_FRACTION) shared[part] = median;
  }
  return shared;
}

/** Returns the exceptions by link key. A cut link has none, because it carries no message. */
export function linkExceptionsOf(view: ClusterView): ReadonlyMap<string, LinkException> {
  const shared = sharedTextsOf(view);
  const exceptions = new Map<string, LinkException>();
  for (const key of linkKeysOf(view)) {
    const link = view.links.get(key);
    const texts = textsOf(link);
    const parts = PARTS.filter((part) => texts[part] !== shared[part]);
    if (isCut(link) || parts.length === 0) continue;
    exceptions.set(key, {
      text: parts.map((part) => texts[part] || `no ${part}`).join(", "),
      delayMs: parts.includes("delay") ? (link?.delayMs ?? 0) : 0,
      isLossy: parts.includes("loss") && texts.loss !== "",
    });
  }
  return exceptions;
}

/** Returns a line such as "All links: +100 ms", or an empty string if the links share no fault. */
export function commonLinkFault(view: ClusterView): string {
  const shared = sharedTextsOf(view);
  const parts = PARTS.filter((part) => shared[part] !== "");
  if (parts.length === 0) return "";
  const fault = parts.map((part) => shared[part]).join(", ");
  const others = linkKeysOf(view)
    .map((key) => view.links.get(key))
    .filter((link) => parts.some((part) => textsOf(link)[part] !== shared[part]));
  if (others.length === 0) return `All links: ${fault}`;
  return `${others.every(isCut) ? "All uncut links" : "All links, unless labeled"}: ${fault}`;
}
