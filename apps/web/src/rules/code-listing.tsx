/** Shows the functions of a rule or a decision, as the build has extracted them from the source. */
import { functionsOf, type CodeRow, type RuleCode, type RuleName } from "@raftarium/lessons/rules";
import type { WalkthroughStep } from "@raftarium/lessons/walkthrough";
import { hasDeliberateBug } from "@raftarium/narration";
import type { ClusterNode } from "@raftarium/observer";
import { useLayoutEffect, useRef, useState } from "react";
import CODE from "virtual:rule-code";
import { createStore } from "../base/store.ts";
import { editsStore, isSourceNewer } from "../state/edits.ts";
import { useStore, useTimeline } from "../state/hooks.ts";
import { TextButton } from "../ui/button.tsx";

const codeStore = createStore(CODE);
import.meta.hot?.accept("virtual:rule-code", (updated) => {
  if (updated !== undefined) codeStore.set(updated["default"] as typeof CODE);
});

export interface CodeListingProps {
  /** Undefined if it is unknown which code a step ran. Only the edits are listed then. */
  readonly rule: RuleName | undefined;
  /** Selects the code of one decision under the rule, with its marked lines. */
  readonly step?: Pick<WalkthroughStep, "code" | "isBroken"> & {
    /** The deciding nodes, as they were at the step. */
    readonly nodes: readonly ClusterNode[];
  };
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

const placeOf = ({ path, line }: RuleCode): string => `${path}:${line}`;

function Listing({ path, line, rows, isEdited }: RuleCode) {
  const [isWhole, setWhole] = useState(false);
  return (
    <div className="listing" data-edited={isEdited}>
      <code translate="no">{`${path}:${line}`}</code>
      {isEdited ? <b> edited</b> : null}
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

export default function CodeListing({ rule, step }: CodeListingProps) {
  const element = useRef<HTMLDivElement>(null);
  const edits = useStore(editsStore);
  const code = useStore(codeStore);
  const isVariant = useTimeline(({ view }) => view.nodes.some(hasDeliberateBug));
  const isNewer = useTimeline(({ view }) =>
    (step?.nodes ?? view.nodes).some((node) => isSourceNewer(edits, node)),
  );
  // If they do not all fit, an edited function takes precedence, and then the first mark or, without
  // one, the other edits.
  useLayoutEffect(() => {
    const selectors = [":scope > [data-edited]", "mark", ":scope:not(:has(mark)) > [role=group]"];
    const parts = selectors.flatMap((selector) => [
      ...(element.current?.querySelectorAll(selector) ?? []),
    ]);
    for (const part of parts.toReversed()) part.scrollIntoView({ block: "nearest" });
  }, []);
  if (isNewer)
    return (
      <p>
        {step ? "This step ran" : "The nodes run"} older code. The source has changed since then, so
        it is not shown.
      </p>
    );
  const all = rule === undefined ? [] : functionsOf(code, rule, step);
  // A variant of Raft may have replaced the functions that the first one calls.
  const functions = isVariant ? all.slice(0, 1) : all;
  const otherEdits = code.edits.filter((edit) => !functions.map(placeOf).includes(placeOf(edit)));
  if (rule === undefined && otherEdits.length === 0) return <p>Your edit changes no function.</p>;
  return (
    <div ref={element} className="listings" role="group" aria-label="Source" tabIndex={0}>
      {rule !== undefined && functions.length === 0 ? (
        <p>The function was renamed or moved, so it cannot be shown.</p>
      ) : null}
      {functions.map((each) => (
        <Listing key={placeOf(each)} {...each} />
      ))}
      {step === undefined || otherEdits.length === 0 ? null : (
        <div role="group" aria-label="Your edits">
          <p>
            <b>Your edits</b>, which may not have run in this step:
          </p>
          {otherEdits.map((each) => (
            <Listing key={placeOf(each)} {...each} />
          ))}
        </div>
      )}
    </div>
  );
}
