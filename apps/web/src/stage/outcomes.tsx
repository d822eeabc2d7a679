/** Supplies the statements about each node to the cluster drawing and to screen readers. */
import {
  describeOutcome,
  electionMarkOf,
  muteOldMarks,
  nodeOutcomesOf,
  type FollowedRead,
  type NodeOutcome,
} from "@raftarium/narration";
import { hasProcess, type ClusterView } from "@raftarium/observer";
import { useMemo } from "react";
import { directionStore } from "../state/direction.ts";
import { isJsonEqual, useServices, useThrottledTimeline } from "../state/hooks.ts";
import { isThirdPartyCluster, nodeName } from "../state/node-names.ts";
import { pageKeyIn } from "../state/page-requests.ts";
import type { UiRecording } from "../state/recording.ts";
import { findFollowedRead } from "./followed-read.ts";

function listOutcomes(view: ClusterView, read: FollowedRead | null): readonly NodeOutcome[] {
  if (!isThirdPartyCluster()) return nodeOutcomesOf(view, pageKeyIn(view), read);
  // The output of another Raft says nothing about disks or stores, and may omit its logs.
  return view.nodes
    .filter(hasProcess)
    .map((node) => ({ nodeId: node.nodeId, mark: electionMarkOf(view, node, nodeName) }));
}

/** Returns the outcomes of a view. A lesson or a challenge marks no read, and mutes no mark. */
export function outcomesOf(view: ClusterView, recording: UiRecording): readonly NodeOutcome[] {
  if (directionStore.get().view !== null) return listOutcomes(view, null);
  return muteOldMarks(listOutcomes(view, findFollowedRead(view, recording)), view, recording);
}

const withoutElectionMark = (outcome: NodeOutcome): NodeOutcome =>
  outcome.mark?.electionTerm === undefined ? outcome : { ...outcome, mark: null };

/** Returns the outcomes of the displayed moment. Under load, only a new status appears at once. */
export function useOutcomes({ marksElections = true } = {}): readonly NodeOutcome[] {
  const { timeline } = useServices();
  const all = useThrottledTimeline(
    ({ view }) => outcomesOf(view, timeline.recording()),
    isJsonEqual,
  );
  return useMemo(
    () => (marksElections ? all : all.map(withoutElectionMark)),
    [all, marksElections],
  );
}

export function descriptionElementId(nodeId: number): string {
  return `node-description-${nodeId}`;
}

export function NodeDescriptions({ outcomes }: { readonly outcomes: readonly NodeOutcome[] }) {
  return outcomes.map((outcome) => (
    <p key={outcome.nodeId} id={descriptionElementId(outcome.nodeId)} hidden>
      {describeOutcome(outcome)}
    </p>
  ));
}
