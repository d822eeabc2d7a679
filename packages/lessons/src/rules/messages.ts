/** Explains why a node sends a request, and what it does with a reply. */
import type { ClusterNode, MessageSummary } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { formatEntries, ruleVerdict, type Decision, type RuleVerdict } from "./decision.ts";
import { mark } from "./evidence.ts";
import type { RuleName } from "./rules.ts";

const routine = (rule: RuleName, action: string) => ruleVerdict("routine", rule, action);

export function explainRequest(targetId: number, message: MessageSummary): RuleVerdict {
  const { term, prevLogIndex: index, prevLogTerm, entryCount } = message;
  const target = `node ${targetId}`;
  const log = `Its log ends at index ${index}, term ${prevLogTerm}`;
  switch (message.kind) {
    case "vote":
      return routine("start-election", `requests the vote of ${target} in term ${term}. ${log}`);
    case "pre-vote":
      return routine(
        "pre-vote",
        `asks whether ${target} would vote for it in term ${term}. ${log}`,
      );
    case "append": {
      const action = `sends ${target} ${formatEntries(index + 1, index + entryCount)}, to follow index ${index} of term ${prevLogTerm}`;
      return routine("replicate", action);
    }
    case "heartbeat": {
      const action = `tells ${target} that it leads term ${term}, with leaderCommit ${message.leaderCommit}`;
      return routine("heartbeat", action);
    }
    case "snapshot": {
      const action = `sends ${target} its snapshot, which replaces the entries up to index ${index}`;
      return routine("snapshot", action);
    }
    case "transfer":
      return ruleVerdict("notable", "transfer", `tells ${target} to start an election`);
    case "read-index":
      return ruleVerdict("routine", "read-index", describeReadRequest(targetId));
  }
}

export function describeReadRequest(leaderId: NodeId): Decision {
  return {
    action: `asks node ${leaderId} for a read index`,
    reason: ", because only the leader knows whether newer entries are committed",
    rule: "read-index",
    code: "ask-read-index",
    mark: mark("asks the leader"),
  };
}

/** Explains what a node does with a reply, unless another observation reports that. */
export function explainReceivedReply(
  senderId: number,
  reply: MessageSummary,
  receiver: ClusterNode,
): RuleVerdict | null {
  const { kind, term, success, matchIndex } = reply;
  if (kind !== "pre-vote" && term < receiver.term) {
    const isVote = kind === "vote" && success && receiver.role === "candidate";
    const action = `ignores the ${isVote ? "vote" : "reply"} of node ${senderId}: it is from term ${term}, and the node is now in term ${receiver.term}`;
    return ruleVerdict(isVote ? "prevented" : "routine", "stale-replies", action);
  }
  const isAppend = kind === "append" || kind === "heartbeat";
  if (!isAppend || receiver.role !== "leader" || term > receiver.term) return null;
  const matches = `learns that the log of node ${senderId} matches its own`;
  return success
    ? ruleVerdict("routine", "replicate", `${matches} up to index ${matchIndex}`)
    : ruleVerdict("notable", "backtrack", `${matches} at most up to index ${matchIndex}`);
}
