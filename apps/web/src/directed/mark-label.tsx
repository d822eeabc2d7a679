/** Renders the text of a mark. */
import type { MarkText } from "@raftarium/lessons";

export function MarkLabel({ mark: { text, detail = "", tone } }: { readonly mark: MarkText }) {
  return (
    <span className="mark" data-tone={tone}>
      <b>{text}</b> {detail === "" ? null : <span>{detail}</span>}
    </span>
  );
}
