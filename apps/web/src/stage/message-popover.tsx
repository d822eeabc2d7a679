/** The popover that shows the fields of one Raft message. */
import { nodeById, type MessageFlight, type MessageSummary } from "@raftarium/observer";
import { capitalized, messageStepName } from "@raftarium/narration";
import { useEffect, useRef } from "react";
import { Button } from "../ui/button.tsx";
import { reportResult } from "../ui/notices.tsx";
import { useCommands, useTimeline } from "../state/hooks.ts";
import { formatDeliveryStatus } from "./delivery-status.ts";
import { FloatingBox, type AnchorRect } from "../ui/floating.tsx";
import { MessageRule } from "../rules/message-rule.tsx";
import { moveFocus } from "../ui/roving-focus.ts";

interface MessagePopoverProps {
  readonly flight: MessageFlight;
  readonly anchor: AnchorRect;
  readonly onClose: () => void;
}

const TITLES: Record<MessageSummary["kind"], string> = {
  append: "AppendEntries",
  heartbeat: "AppendEntries, empty: a heartbeat",
  vote: "RequestVote",
  "pre-vote": "PreVote",
  snapshot: "InstallSnapshot",
  transfer: "TimeoutNow",
  "read-index": "ReadIndex",
};

/** Returns the fields that apply to the message's type, named as in the Raft paper. */
export function fieldsOf(message: MessageSummary): readonly (readonly [string, string | number])[] {
  const fields: [string, string | number][] = [["term", message.term]];
  const appends = message.kind === "append" || message.kind === "heartbeat";
  const votes = message.kind === "vote" || message.kind === "pre-vote";
  if (message.reply) {
    if (votes) fields.push(["voteGranted", String(message.success)]);
    else fields.push(["success", String(message.success)]);
    if (appends) fields.push([message.success ? "matchIndex" : "hintIndex", message.matchIndex]);
    if (message.kind === "snapshot") fields.push(["nextOffset", message.offset]);
    if (message.kind === "read-index") fields.push(["index", message.matchIndex]);
    return fields;
  }
  if (appends) {
    fields.push(["prevLogIndex", message.prevLogIndex], ["prevLogTerm", message.prevLogTerm]);
    fields.push(["entries", message.entryCount], ["leaderCommit", message.leaderCommit]);
  }
  if (votes) {
    fields.push(["lastLogIndex", message.prevLogIndex], ["lastLogTerm", message.prevLogTerm]);
  }
  if (message.kind === "snapshot") {
    fields.push(["lastIncludedIndex", message.prevLogIndex], ["offset", message.offset]);
  }
  if (message.bytes > 0) fields.push(["bytes", message.bytes]);
  return fields;
}

/**
 * Returns the manual actions available for an in-flight message: deliver, drop, duplicate and hold.
 */
export function messageActionsFor({ id: messageId, leftUs }: MessageFlight) {
  // A message that is already on hold has no arrival time and cannot be held again.
  const hold = leftUs === undefined ? [] : (["hold"] as const);
  return (["deliver", "drop", "copy", ...hold] as const).map((what) => ({ what, messageId }));
}

function Steps({ flight, onClose }: Pick<MessagePopoverProps, "flight" | "onClose">) {
  const commands = useCommands();
  const buttons = useRef<HTMLDivElement>(null);
  useEffect(() => buttons.current?.querySelector("button")?.focus(), []);
  return (
    <div
      ref={buttons}
      className="actions"
      role="menu"
      aria-label="What to do to the message"
      tabIndex={-1}
      onKeyDown={moveFocus}
    >
      {messageActionsFor(flight).map((step) => (
        <Button
          key={step.what}
          role="menuitem"
          onClick={() => {
            onClose();
            reportResult(commands.act({ kind: "step", step }));
          }}
        >
          {capitalized(messageStepName(step.what))}
        </Button>
      ))}
    </div>
  );
}

export default function MessagePopover({ flight, anchor, onClose }: MessagePopoverProps) {
  // Track the current state, because the message may arrive while the popover is open.
  const now = useTimeline((state) => state.view.messages.get(flight.key)) ?? flight;
  const stale = useTimeline((state) => {
    const target = nodeById(state.view, flight.target);
    return target !== undefined && target.term > flight.message.term;
  });
  const { message } = flight;
  return (
    <FloatingBox
      anchor={anchor}
      className="popover"
      role="dialog"
      label="A message"
      onClose={onClose}
    >
      <header>
        <h2 translate="no">
          {TITLES[message.kind]}
          {message.reply ? ", reply" : ""}
        </h2>
        <button type="button" className="close" aria-label="Close" onClick={onClose}>
          ×
        </button>
      </header>
      <dl>
        <dt>route</dt>
        <dd>
          {flight.source} → {flight.target}
        </dd>
        {fieldsOf(message).map(([name, value]) => (
          <div key={name} style={{ display: "contents" }} translate="no">
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
        <dt>status</dt>
        <dd>
          {formatDeliveryStatus(now)}
          {stale ? "; of an old term" : ""}
        </dd>
      </dl>
      <MessageRule flight={flight} />
      {now.held ? <Steps flight={now} onClose={onClose} /> : null}
    </FloatingBox>
  );
}
