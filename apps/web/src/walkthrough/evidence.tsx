/** Shows why a step happened: its rule, the values that were compared, and the code that ran. */
import { agree } from "@raftarium/bytes";
import { INVARIANTS, type Invariant } from "@raftarium/checker";
import { CHALLENGES } from "@raftarium/lessons/challenges";
import { RAFT_RULES } from "@raftarium/lessons/rules";
import type { Comparison, Operand, WalkthroughStep } from "@raftarium/lessons/walkthrough";
import { hasDeliberateBug, invariantName } from "@raftarium/narration";
import { IS_CORE_EDITED } from "../base/edited-core.ts";
import { MarkLabel } from "../directed/mark-label.tsx";
import { RuleCode } from "../rules/rule-code.tsx";
import { useStore } from "../state/hooks.ts";
import { walkthroughStore } from "../state/walkthrough.ts";
import { GlossaryText } from "../ui/glossary-text.tsx";
import { markLiterals } from "../ui/literals.tsx";

/** Longer values, such as the indexes of a restored cluster, do not fit beside each other. */
const INLINE_CHARACTERS_MAX = 16;

function relationOf({ left: { value: a }, right: { value: b }, isUnordered }: Comparison): string {
  if (a === b) return "=";
  if (isUnordered || typeof a === "string" || typeof b === "string") return "≠";
  return a < b ? "<" : ">";
}

function OperandName({ name, nodeIds, isCount }: Operand) {
  const nodes = `${isCount ? "" : "at "}${agree(nodeIds.length, "node")} ${nodeIds.join(", ")}`;
  return (
    <td>
      <GlossaryText isTabStop={false}>{name}</GlossaryText>{" "}
      {nodeIds.length > 0 ? <small>{nodes}</small> : null}
    </td>
  );
}

function Operands(comparison: Comparison) {
  const { left, right } = comparison;
  // A missing vote decides by itself, whatever it is compared with.
  const isMissing = right.value === "none";
  const isLong = `${left.value}${right.value}`.length > INLINE_CHARACTERS_MAX;
  return (
    <>
      <OperandName {...(isMissing ? right : left)} />
      <td className={isLong ? "relation long" : "relation"} translate="no">
        {isMissing ? "" : `${left.value} ${relationOf(comparison)} `}
        {right.value}
      </td>
      {isMissing ? <td /> : <OperandName {...right} />}
    </>
  );
}

function Values({ comparisons }: Pick<WalkthroughStep, "comparisons">) {
  return (
    <table aria-label="Compared values">
      <tbody>
        {comparisons.map((each) => (
          <tr key={JSON.stringify(each)}>
            <Operands {...each} />
            <td>
              <MarkLabel mark={{ text: each.result, ...(each.tone && { tone: each.tone }) }} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** A granted vote has passed two rules, and its step shows the values of both. */
const GRANTED_VOTE = {
  label: "Rules",
  title: "One vote per term, and the up-to-date check",
  text: "A node votes for at most one candidate in each term, and only for one whose log is at least as up-to-date as its own.",
  source: "section 5.2 and section 5.4.1",
};

/** Returns the step's rule, or else the invariant whose check failed. */
function statementOf({ rule, code, isBroken, failedInvariant }: WalkthroughStep) {
  if (code === "grant-vote" && rule === "one-vote" && !isBroken) return GRANTED_VOTE;
  if (rule !== undefined) return { ...RAFT_RULES[rule], label: isBroken ? "Broken rule" : "Rule" };
  if (failedInvariant === undefined) return null;
  // A recording of another version may name an unknown invariant.
  const text = Object.hasOwn(INVARIANTS, failedInvariant)
    ? INVARIANTS[failedInvariant as Invariant]
    : "";
  return { label: "Failed check", title: invariantName(failedInvariant), text, source: "" };
}

export function Evidence(step: WalkthroughStep) {
  const { rule, code, comparisons, decisions, isBroken, view } = step;
  const { isCodeOpen } = useStore(walkthroughStore);
  const statement = statementOf(step);
  if (statement === null)
    return <p className="evidence muted">No rule of Raft decides this step.</p>;
  const { label, title, text, source } = statement;
  const challenge = CHALLENGES.find(({ missingRule }) => missingRule === rule);
  const nodes = view.nodes.filter((node) => decisions.some(({ nodeId }) => nodeId === node.nodeId));
  const hasCode = code !== undefined || (isBroken && !nodes.some(hasDeliberateBug));
  const toggle = () => walkthroughStore.change({ isCodeOpen: !isCodeOpen });
  return (
    <>
      <div className="evidence">
        <h3>
          {label}: {markLiterals(title)} <cite>{source}</cite>
        </h3>
        <p className="rule-text">
          <GlossaryText>{text}</GlossaryText>
        </p>
        {comparisons.length > 0 ? <Values comparisons={comparisons} /> : null}
        {challenge && (
          <a href={`?challenge=${challenge.name}`} target="_blank" title="Opens in a new tab">
            Challenge without this rule: {challenge.title}
          </a>
        )}
      </div>
      {(hasCode || (IS_CORE_EDITED && !isBroken)) && (
        <RuleCode
          rule={hasCode ? rule : undefined}
          step={{ code, isBroken, nodes }}
          isOpen={isCodeOpen}
          onToggle={toggle}
        />
      )}
    </>
  );
}
