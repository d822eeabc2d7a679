/** Shows the functions of a rule or a decision, as the build has extracted them from the source. */
import type { CodeRow, RuleCode, RuleName } from "@raftarium/lessons/rules";
import type { CodeName } from "@raftarium/lessons/walkthrough";
import { useLayoutEffect, useRef, useState } from "react";
import CODE from "virtual:rule-code";
import { useTimeline } from "../state/hooks.ts";
import { TextButton } from "../ui/button.tsx";

export interface CodeListingProps {
  readonly rule: RuleName;
  /** Selects the code of one decision under the rule, with its marked lines. */
  readonly decision?: CodeName;
}

/** Returns the sign for the folded rows before a row, with the braces that close in them. */
function foldBefore(rows: readonly CodeRow[], at: number): string | undefined {
  const start = rows.slice(0, at).findLastIndex(({ isFolded }) => !isFolded) + 1;
  if (start === at) return undefined;
  const code = rows
    .slice(start, at)
    .map(({ text }) => text)
    .join("");
  return `  ⋯${" }".repeat(Math.max(0, code.split("}").length - code.split("{").length))}`;
}

function Listing({ path, line, rows }: RuleCode) {
  const [isWhole, setWhole] = useState(false);
  return (
    <div className="listing">
      <code translate="no">{`${path}:${line}`}</code>
      {rows.some(({ isFolded }) => isFolded) ? (
        <TextButton aria-expanded={isWhole} onClick={() => setWhole(!isWhole)}>
          {isWhole ? "Fewer lines" : "Whole function"}
        </TextButton>
      ) : null}
      <pre translate="no">
        {rows.map(({ text, markLength = 0, isFolded }, at) => (
          <span
            key={at}
            className={/^\s*\//u.test(text) ? "comment" : undefined}
            hidden={isFolded && !isWhole}
            data-fold={isWhole ? undefined : foldBefore(rows, at)}
          >
            {markLength > 0 ? <mark>{text.slice(0, markLength)}</mark> : null}
            {`${text.slice(markLength)}\n`}
          </span>
        ))}
      </pre>
    </div>
  );
}

export default function CodeListing({ rule, decision }: CodeListingProps) {
  const element = useRef<HTMLDivElement>(null);
  const isVariant = useTimeline(({ view }) => view.nodes.some(({ bug }) => bug !== undefined));
  // If the marks do not all fit, the first one takes precedence.
  useLayoutEffect(() => {
    const marks = [...(element.current?.querySelectorAll("mark") ?? [])];
    for (const mark of marks.toReversed()) mark.scrollIntoView({ block: "nearest" });
  }, []);
  const functions = decision === undefined ? CODE.rules[rule] : CODE.decisions[decision];
  if (functions === undefined) {
    const table = decision
      ? "packages/lessons/src/walkthrough/code.ts"
      : "apps/web/bin/rule-code.ts";
    return <p>The code was changed or moved. Update {table}.</p>;
  }
  return (
    <div ref={element} className="listings" role="group" aria-label="Source" tabIndex={0}>
      {/* A variant of Raft may have replaced the functions that the first one calls. */}
      {functions.slice(0, isVariant ? 1 : undefined).map((each) => (
        <Listing key={`${each.path}:${each.line}`} {...each} />
      ))}
    </div>
  );
}
