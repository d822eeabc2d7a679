/** Shows why a step happened: its rule, the values that were compared, and the rule's code. */
import { CHALLENGES } from "@raftarium/lessons/challenges";
import { RAFT_RULES } from "@raftarium/lessons/rules";
import type { Comparison, Operand, WalkthroughStep } from "@raftarium/lessons/walkthrough";
import { MarkLabel } from "../directed/mark-label.tsx";
import { RuleCode } from "../rules/rule-code.tsx";
import { useStore } from "../state/hooks.ts";
import { walkthroughStore } from "../state/walkthrough.ts";

function relationOf({ left: { value: a }, right: { value: b }, isUnordered }: Comparison): string {
  if (a === b) return "=";
  if (isUnordered || typeof a === "string" || typeof b === "string") return "≠";
  return a < b ? "<" : ">";
}

function OperandName({ name, nodeIds, isCount }: Operand) {
  const nodes = `${isCount ? "" : "at "}node${nodeIds.length === 1 ? "" : "s"} ${nodeIds.join(", ")}`;
  return (
    <td>
      {name} {nodeIds.length > 0 ? <small>{nodes}</small> : null}
    </td>
  );
}

function Operands(comparison: Comparison) {
  const { left, right } = comparison;
  // A missing vote or leader decides by itself, whatever it is compared with.
  const isMissing = right.value === "none";
  return (
    <>
      <OperandName {...(isMissing ? right : left)} />
      <td className="relation">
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

export function Evidence({ rule, comparisons, decisions }: WalkthroughStep) {
  const { isCodeOpen } = useStore(walkthroughStore);
  if (rule === undefined)
    return (
      <p className="evidence muted">
        This is a fault, a timeout or another event outside the rules of Raft.
      </p>
    );
  const { title, text, source } = RAFT_RULES[rule];
  const challenge = CHALLENGES.find(({ missingRule }) => missingRule === rule);
  const isBroken = decisions.some(({ violation }) => violation !== undefined);
  const toggle = () => walkthroughStore.change({ isCodeOpen: !isCodeOpen });
  return (
    <>
      <div className="evidence">
        <h3>
          {isBroken ? "Broken rule" : "Rule"}: {title} <cite>{source}</cite>
        </h3>
        <p className="rule-text">{text}</p>
        {comparisons.length > 0 ? <Values comparisons={comparisons} /> : null}
        {challenge && (
          <a href={`?challenge=${challenge.name}`} target="_blank" title="Opens in a new tab">
            Challenge without this rule: {challenge.title}
          </a>
        )}
      </div>
      {isBroken ? null : <RuleCode rule={rule} isOpen={isCodeOpen} onToggle={toggle} />}
    </>
  );
}
