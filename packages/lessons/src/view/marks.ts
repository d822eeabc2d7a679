/** The markers with which a step points out its evidence. They read their facts from the run. */
import {
  appliedValueOf,
  capitalized,
  electionMarkOf,
  formatDuration,
  formatNodes,
  formatRow,
  formatVoterCounts,
} from "@raftarium/narration";
import {
  clusterDurationMs,
  entryAt,
  hasProcess,
  highestTerm,
  leaderOf,
  nodeById,
  nodesStoringEntry,
  partitionGroups,
  isMajority,
  votersOf,
  type ClusterView,
  type EntryView,
  type RequestView,
} from "@raftarium/observer";
import type { Condition, ConditionContext } from "../condition.ts";
import { requestOutcomeOf } from "../conditions/requests.ts";
import { resolveNodeId } from "../names.ts";
import { formatEntries } from "../rules/decision.ts";
import { fillTemplate, plainText } from "../template.ts";
import { nodeMark, type MarkText, type StageMark } from "./stage-view.ts";

export type Marker = (context: ConditionContext) => readonly StageMark[];
type Moment = Pick<ConditionContext, "view">;

function fill(text: string, { names, view }: ConditionContext): string {
  return plainText(fillTemplate(text, names, view));
}

/** Puts a text beside a named node. The texts may contain placeholders. */
export function note(node: string, text: string, detail = "", tone?: MarkText["tone"]): Marker {
  return (context) => [
    nodeMark(resolveNodeId(node, context), fill(text, context), fill(detail, context), tone),
  ];
}

/** Shows what a client did and what came of it, in place of the step's own requests. */
export function clientNote(text: string, outcome: string, tone?: MarkText["tone"]): Marker {
  return (context) => [
    {
      kind: "request",
      text: fill(text, context),
      detail: fill(outcome, context),
      ...(tone && { tone }),
    },
  ];
}

export function markIf(condition: Condition, marker: Marker): Marker {
  return (context) => (condition(context) === null ? [] : marker(context));
}

export function column(index: number, text: string): Marker {
  return () => [{ kind: "column", index, text }];
}

/** Shows the value of a key in the store of each running node. */
export function storedValues(key: string): (moment: Moment) => readonly StageMark[] {
  return ({ view }) =>
    view.nodes.filter(hasProcess).flatMap((node) => {
      const value = appliedValueOf(node, key);
      return value === undefined ? [] : nodeMark(node.nodeId, formatRow(key, value));
    });
}

/** Returns the entries of all logs that write a value, in the order of their indexes. */
function entriesWriting(value: string, { nodes }: ClusterView): readonly EntryView[] {
  return nodes
    .flatMap(({ entries }) => entries.filter(({ intent }) => intent?.writes[0]?.value === value))
    .toSorted((a, b) => a.index - b.index);
}

/** Marks the entries that write a value, with one label for each index. */
export function writesOf(value: string, ...labels: readonly string[]): Marker {
  return ({ view }) =>
    [...new Set(entriesWriting(value, view).map(({ index }) => index))]
      .slice(-labels.length)
      .map((index, at) => ({ kind: "column", index, text: labels[at]! }));
}

/** Marks the entry that writes a value, and says how far it is from being committed. */
export function copiesOf(value: string): Marker {
  return ({ view }) => {
    const entry = entriesWriting(value, view).at(-1);
    if (entry === undefined) return [];
    const { index, term } = entry;
    const holders = nodesStoringEntry(view, index, term);
    const isCommitted = view.nodes.some(
      (node) => node.commitIndex >= index && entryAt(node, index)?.term === term,
    );
    const state = isCommitted
      ? "committed"
      : isMajority(holders, votersOf(view))
        ? "a majority, but not committed"
        : "not committed";
    return [
      {
        kind: "column",
        index,
        text: `${value} on ${holders.length} of ${view.nodes.length} disks: ${state}`,
      },
    ];
  };
}

/** Shows which followers the leader knows to have the entry that writes a value. */
export function acknowledgments(value: string): Marker {
  return ({ view }) => {
    const { index = Infinity } = entriesWriting(value, view).at(-1) ?? {};
    return (leaderOf(view)?.progress ?? [])
      .filter(({ matchIndex }) => matchIndex >= index)
      .map(({ peerId }) => nodeMark(peerId, "acknowledged", "", "yes"));
  };
}

/** Shows the votes of the latest term. */
export function votes({ view }: Moment): readonly StageMark[] {
  const inTerm = view.nodes.filter(({ term }) => term === highestTerm(view.nodes));
  return inTerm.filter(hasProcess).flatMap((node) => {
    if (node.role === "pre-candidate")
      return nodeMark(node.nodeId, "timed out", "asks for PreVotes");
    const mark = electionMarkOf(view, node);
    return mark === null ? [] : nodeMark(node.nodeId, mark.wordings[0], "", mark.tone);
  });
}

/** Shows what is left of each follower's election timeout while time is frozen. */
export const timeouts: Marker = ({ view }) =>
  view.nodes
    .filter(hasProcess)
    .flatMap(({ nodeId, role, timerLeftUs = null }) =>
      view.frozen && role === "follower" && timerLeftUs !== null
        ? nodeMark(nodeId, `timeout in ${Math.round(timerLeftUs / 1000)} ms`)
        : [],
    );

/** Outlines each group of running nodes that can reach each other, and says whether it is a quorum. */
export const sides: Marker = ({ view }) =>
  partitionGroups(
    view.nodes.filter(hasProcess).map(({ nodeId }) => nodeId),
    view.links,
  ).map((nodeIds) => {
    const isQuorum = isMajority(nodeIds, votersOf(view));
    const text = `${formatVoterCounts(nodeIds, [votersOf(view)])}: ${isQuorum ? "a" : "no"} quorum`;
    return {
      kind: "group",
      nodeIds,
      text,
      detail: formatNodes(nodeIds),
      tone: isQuorum ? "yes" : "no",
    };
  });

/** Marks the entries that nodes have deleted since the step began. */
export const overwrites: Marker = ({ view, start }) =>
  view.nodes.flatMap((node) => {
    const { nodeId } = node;
    const lost = (nodeById(start, nodeId)?.entries ?? []).filter(
      ({ index, term }) => index > node.lastIndex || (entryAt(node, index)?.term ?? term) !== term,
    );
    if (lost.length === 0) return [];
    const values = lost.flatMap(({ intent }) => intent?.writes[0]?.value ?? []);
    const detail = lost.length === 1 && values.length === 1 ? `which was the ${values[0]}` : "";
    return [
      nodeMark(nodeId, `overwrote ${formatEntries(lost[0]!.index, lost.at(-1)!.index)}`, detail),
      ...lost.map(({ index, term }): StageMark => ({
        kind: "cell",
        nodeId,
        index,
        text: "",
        formerTerm: term,
      })),
    ];
  });

const REQUESTS_SHOWN_MAX = 2;

function outcomeOf(request: RequestView, view: ClusterView): Omit<MarkText, "text"> {
  const { write, stale, index, key, nodeId, earlier } = request;
  const outcome = requestOutcomeOf(request, { view, names: {} });
  if (request.txnSucceeded === false) return { detail: "rejected by its condition", tone: "no" };
  if (outcome === null) return { detail: "waiting for a response" };
  if (outcome === "unknown") return { detail: "no response: outcome unknown" };
  if (outcome !== "ok") return { detail: "failed", tone: "no" };
  if (stale !== undefined) return { detail: `${stale.read ?? "nothing"}: stale`, tone: "no" };
  if (write && view.nodes.length === 1) return { detail: "stored", tone: "yes" };
  const durationMs = view.sites === undefined ? null : clusterDurationMs(request);
  if (write && durationMs !== null)
    return { detail: `committed, took ${formatDuration(durationMs)}`, tone: "yes" };
  if (write)
    return {
      detail: `${earlier === undefined ? "" : "retried, "}committed at index ${index}`,
      tone: "yes",
    };
  // Nodes do not report what a read returned. The store shows it until the next commit.
  const node = nodeById(view, nodeId);
  const isCurrent = (node?.commitAtUs ?? 0) <= (request.finishedAtUs ?? 0);
  return {
    detail: isCurrent ? ((node && appliedValueOf(node, key ?? "")) ?? "no such key") : "answered",
  };
}

/** Shows the newest of the given puts and gets, each with its outcome. */
export function requestMarksOf(
  requests: readonly RequestView[],
  view: ClusterView,
): readonly StageMark[] {
  return requests
    .flatMap((request): StageMark[] => {
      const { key, nodeId, serializable, intent } = request;
      const [write] = intent?.writes ?? [];
      if (request.write && write?.deletes !== false) return [];
      const asked =
        write === undefined
          ? `${serializable === true ? "serializable " : ""}get ${key}`
          : `put ${write.key} = ${write.value}`;
      return [
        {
          kind: "request",
          text: `${capitalized(asked)} at node ${nodeId}`,
          ...outcomeOf(request, view),
        },
      ];
    })
    .slice(-REQUESTS_SHOWN_MAX);
}
