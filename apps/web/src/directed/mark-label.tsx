/** Renders the text of a mark. */
import type { MarkText } from "@raftarium/lessons";
import { markLiterals } from "../ui/literals.tsx";

export function MarkLabel({ mark: { text, detail = "", tone } }: { readonly mark: MarkText }) {
  return (
    <span className="mark" data-tone={tone}>
      <b>{markLiterals(text)}</b> {detail === "" ? null : <span>{markLiterals(detail)}</span>}
    </span>
  );
}
