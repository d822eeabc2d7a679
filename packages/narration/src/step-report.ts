/** Describes in speakable sentences what a frozen cluster did, and which event it runs next. */
import { pluralize } from "@raftarium/bytes";
import {
  diagnoseNode,
  hasProcess,
  nodeById,
  pendingStepsOf,
  type ClusterView,
  type Observation,
} from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { describeObservation } from "./describe.ts";
import { messageName } from "./describe-messages.ts";
import { formatPendingEvent } from "./due-text.ts";
import { formatDiskWait } from "./format-diagnosis.ts";
import { formatNodes, formatSubject } from "./format.ts";
import { formatRefusals } from "./refusals.ts";
import { spansToText } from "./spans.ts";
import { sentences } from "./story/line.ts";

/** A run of many events is reported by its end, because a listener cannot skim. */
const SENTENCES_MAX = 8;

/** Returns true if another sentence implies the observation, as a campaign does the own vote. */
function isImplied({ body }: Observation): boolean {
  if (body.kind === "votes-changed") return body.granted.length + body.rejected.length < 2;
  return ["log-appended", "entries-omitted", "applied", "speed-changed"].includes(body.kind);
}

function describeDiskWait(view: ClusterView, nodeId: NodeId): string | undefined {
  const diagnosis = diagnoseNode(view, nodeId);
  if (diagnosis?.kind !== "disk-waits") return undefined;
  return `Node ${nodeId} ${formatDiskWait(diagnosis.withheld)}`;
}

export class StepReport {
  /** Each sentence, with the nodes that complete it if it is about sent requests. */
  readonly #sentences = new Map<string, readonly NodeId[]>();

  /** @param explanation the rule's sentence about a message, which has the reason for a rejection. */
  take(observation: Observation, before: ClusterView, explanation?: string): void {
    const { nodeId, body } = observation;
    if (body.kind === "message-received") {
      const receipt = `Node ${nodeId} received ${messageName(body.message)} from node ${body.id.source}`;
      this.#add(explanation ?? receipt);
    } else if (body.kind === "message-dropped") {
      const route = `${messageName(body.message)} ${body.id.source} to ${body.target}`;
      const target = nodeById(before, body.target);
      const isDown = target !== undefined && !hasProcess(target);
      const why =
        body.reason === "cut" ? "the link is cut" : isDown && `node ${body.target} is down`;
      this.#add(`${route} was dropped${why ? `: ${why}` : ""}`);
    } else if (body.kind === "message-sent") {
      const { kind, reply, success } = body.message;
      // A change of state already tells of a campaign, a granted vote or an accepted entry.
      if (reply && (!success || kind === "pre-vote")) this.#add(explanation);
      else if (!reply && !kind.endsWith("vote"))
        this.#add(`Node ${nodeId} sent ${messageName(body.message)} to`, body.target);
    } else if (body.kind === "votes-changed" && body.refusal !== undefined) {
      const refusal = { rejected: [body.refusal.from], refusals: [body.refusal] };
      this.#add(`Node ${nodeId} learned that ${formatRefusals(refusal).join()}`);
    } else if (body.kind === "timer-held") {
      const [first] = nodeById(before, nodeId)?.delayedEvents ?? [];
      const isLeft = body.delayed?.events.some(({ id }) => id === first?.id);
      if (first === undefined || isLeft === true) return;
      const receipt = `received a forwarded ${first.kind} from node ${first.source}`;
      this.#add(`Node ${nodeId} ${first.kind === "write" ? "finished a write to disk" : receipt}`);
    } else if (!isImplied(observation)) {
      const event = describeObservation(observation, before);
      if (event === null) return;
      const { nodeIds, words, count } = event;
      const subject = nodeIds.length === 0 ? "" : `${formatSubject(nodeIds)} `;
      this.#add(subject + spansToText(words({ many: nodeIds.length > 1, count })));
    }
  }

  /** Tells of the nodes that have begun to wait for their disks, or that hold back something else. */
  compareDiskWaits(before: ClusterView, after: ClusterView): void {
    for (const { nodeId } of after.nodes) {
      const wait = describeDiskWait(after, nodeId);
      if (wait !== describeDiskWait(before, nodeId)) this.#add(wait);
    }
  }

  #add(text: string | undefined, ...targets: readonly NodeId[]): void {
    if (text === undefined) return;
    const earlier = this.#sentences.get(text) ?? [];
    this.#sentences.delete(text);
    this.#sentences.set(text, [...new Set([...earlier, ...targets])]);
  }

  /** Returns an empty string if nothing happened. */
  text(): string {
    const all = [...this.#sentences].map(([text, targets]) =>
      targets.length === 0 ? text : `${text} ${formatNodes(targets)}`,
    );
    const omission = all.length > SENTENCES_MAX && "Earlier events are omitted";
    return sentences(omission, ...all.slice(-SENTENCES_MAX)).join(" ");
  }
}

/** Names the events that Step runs next, such as "Next: RequestVote 5 to 3." */
export function describeNextEvent(view: ClusterView, isSimulated: boolean): string {
  const [[next, ...others] = []] = pendingStepsOf(view, isSimulated);
  if (next === undefined || next.leftUs === null) return "No event is due.";
  const more =
    others.length === 0 ? "" : `, together with ${pluralize(others.length, "more event")}`;
  return `Next: ${formatPendingEvent(next).replace("→", "to")}${more}.`;
}
