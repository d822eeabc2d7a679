/** Fills in the {name} placeholders of lesson texts with values from the current run. */
import { formatDuration } from "@raftarium/bytes";
import {
  clusterDurationMs,
  nodesStoringEntry,
  formatList,
  nodeById,
  majorityOf,
  siteOf,
  votersOf,
  type ClusterView,
} from "@raftarium/observer";
import { plainTerm, type TextSpan } from "@raftarium/narration";
import { bindingOf, type NameBindings, type NameBinding } from "./names.ts";

/** A span of lesson text. `strong` is true for a technical term where the lessons introduce it. */
export interface LessonSpan extends TextSpan {
  /** True for text that the user types literally. */
  readonly code: boolean;
}

const TOKEN = /`(?<code>[^`]*)`|\*\*(?<strong>[^*]*)\*\*|\{(?<name>[^}]*)\}/gu;
const LITERAL_LENGTH_MAX = 30;

/** Quotes the user's input for use in a text, so that it is not parsed as a placeholder. */
export function quoteUserInput(input: string): string {
  if (input === "") return "(empty)";
  const shown =
    input.length > LITERAL_LENGTH_MAX ? `${input.slice(0, LITERAL_LENGTH_MAX)}…` : input;
  // Make leading and trailing spaces visible, because they are an easy typo to miss.
  return `\`${shown.replaceAll("`", "'").replaceAll(/^ | $|\\x20/gu, "␣")}\``;
}

/**
 * Fills in a text's placeholders and splits it into spans. Throws if a placeholder uses an unknown
 * name or property.
 */
export function fillTemplate(
  text: string,
  names: NameBindings,
  view: ClusterView,
): readonly LessonSpan[] {
  const spans: LessonSpan[] = [];
  const push = (part: string | TextSpan, code = false): void => {
    const span = typeof part === "string" ? { text: part, term: null } : part;
    if (span.text !== "") spans.push({ ...span, code });
  };
  let end = 0;
  for (const match of text.matchAll(TOKEN)) {
    push(text.slice(end, match.index));
    end = match.index + match[0].length;
    const { code, strong, name } = match.groups ?? {};
    if (code !== undefined) push(code, true);
    else if (strong !== undefined)
      spans.push({ text: strong, term: null, code: false, strong: true });
    else push(valueOf(name ?? "", names, view));
  }
  push(text.slice(end));
  return spans;
}

export function plainText(spans: readonly LessonSpan[]): string {
  return spans.map((part) => part.text).join("");
}

function valueOf(path: string, names: NameBindings, view: ClusterView): string | TextSpan {
  if (path === "nodes") return String(view.nodes.length);
  if (path === "term") return plainTerm(Math.max(0, ...view.nodes.map(({ term }) => term)));
  if (path === "majority") return String(majorityOf(votersOf(view)));
  if (path.includes("+")) {
    const nodeIds = path.split("+").map((each) => bindingOf(each, "node", names).nodeId);
    return formatList(nodeIds.toSorted((a, b) => a - b));
  }
  const [name = "", property = "itself"] = path.split(".");
  const binding = names[name];
  const value = binding === undefined ? undefined : propertiesOf(binding, view)[property];
  if (value !== undefined) return value;
  const found = binding === undefined ? Object.keys(names).join(", ") : `a ${binding.kind}`;
  throw new Error(
    `cannot fill in {${path}}: expected a name and one of its properties, got ${found}`,
  );
}

function propertiesOf(
  binding: NameBinding,
  view: ClusterView,
): Readonly<Record<string, string | TextSpan>> {
  switch (binding.kind) {
    case "node": {
      const { nodeId } = binding;
      const { term = 0, lastIndex = 0, snapshotIndex = 0 } = nodeById(view, nodeId) ?? {};
      const voters = view.nodes
        .filter((other) => other.term === term && other.votedFor === nodeId)
        .map((voter) => voter.nodeId);
      const votes = { votes: String(voters.length), voters: formatList(voters) };
      const log = { last: String(lastIndex), snapshot: String(snapshotIndex) };
      const site = siteOf(view, nodeId)?.name ?? "?";
      return { itself: String(nodeId), site, term: plainTerm(term), ...log, ...votes };
    }
    case "entry": {
      const { index, term } = binding;
      const holders = nodesStoringEntry(view, index, term);
      const copies = { copies: String(holders.length), holders: formatList(holders) };
      return { itself: String(index), term: plainTerm(term), ...copies };
    }
    case "token":
      return { itself: String(binding.revision) };
    case "request": {
      const request = view.requests.get(binding.requestId);
      const { description, nodeId, index, stale } = request ?? {};
      const tookMs = request === undefined ? null : clusterDurationMs(request);
      return {
        itself: description ?? "the request",
        node: String(nodeId ?? "?"),
        index: String(index ?? "?"),
        took: tookMs === null ? "?" : formatDuration(tookMs),
        read: stale?.read ?? "nothing",
        committed: stale?.committed ?? "nothing",
      };
    }
  }
}
