/** Names the messages of a step, with their fields as Figure 2 of the paper calls them. */
import { agree } from "@raftarium/bytes";
import type { StepMessage } from "@raftarium/lessons/walkthrough";
import { formatNodes, messageName } from "@raftarium/narration";
import { Glyph } from "../stage/glyphs.tsx";
import { fieldsOf } from "../stage/message-popover.tsx";
import { GlossaryText } from "../ui/glossary-text.tsx";

interface MessageFieldsProps {
  readonly messages: readonly StepMessage[];
  readonly replyCount: number;
}

export function MessageFields({ messages, replyCount }: MessageFieldsProps) {
  const last = messages.at(-1)!.message;
  // The messages of one step can differ, so only the fields on which all agree are shown.
  const all = messages.map(({ message }) => fieldsOf(message).map((field) => field.join(" ")));
  const fields = all[0]!.filter((field) => all.every((other) => other.includes(field)));
  const nodes = (end: "source" | "target"): string =>
    formatNodes([...new Set(messages.map((each) => each[end]))].toSorted((a, b) => a - b));
  // A heartbeat is an AppendEntries request without entries.
  const name = messageName(last.kind === "heartbeat" ? { ...last, kind: "append" } : last);
  return (
    <p className="message-fields">
      <span>
        <Glyph kind={last.kind} reply={last.reply} entries={last.entryCount} />{" "}
        <b translate="no">{name}</b> from {nodes("source")} to {nodes("target")}
        {replyCount === 0 ? null : (
          <span className="wide-only">, and the {agree(replyCount, "reply", "replies")}</span>
        )}
      </span>{" "}
      <code translate="no">
        <GlossaryText isTabStop={false}>{fields.join(", ")}</GlossaryText>
      </code>
    </p>
  );
}
