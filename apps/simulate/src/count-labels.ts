/**
 * The labels of a campaign's counters in the text summary. The keys are part of the released JSON
 * output, so they keep their wording. A counter that is not listed is a fault, or needs no label.
 */
import { faultName } from "@raftarium/simulator";

const LABELS: ReadonlyMap<string, string> = new Map([
  ["client asked again", "request resent by the client library"],
  ["client had revisions forgotten", "compaction requested by a client"],
  ["client tried again", "write retried without a session"],
  ["clients waited for a queue", "liveness deadline extended for a backlog"],
  ["durable bit turned", "durable data corrupted"],
  ["foreign directory refused", "start refused: data directory of another node"],
  ["majority lost for good", "liveness not checked: quorum permanently lost"],
  ["message crowded out", "message dropped from a full queue"],
  ["message delivered again much later", "message duplicated with a long delay"],
  ["message lost in a cut", "message dropped on a cut link"],
  ["nobody who was healed can be elected", "liveness not checked: no healed node can win"],
  ["operation failed", "disk operation failed"],
  ["rotten disk refused", "start refused: corrupted data"],
  ["session begun", "session opened"],
  ["told that it was removed", "removed node notified of its removal"],
  ["torn tail cut", "torn WAL tail truncated"],
  ["watch met a compaction", "watch canceled by a compaction"],
  ["watch went on at another node", "watch resumed from a revision"],
  ["writes went on beside a full disk", "writes committed despite a full disk"],
]);

export function labelOfCount(key: string): string {
  return LABELS.get(key) ?? faultName(key);
}
