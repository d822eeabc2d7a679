/** Names the rule behind the selected event, because the rules panel may be scrolled out of view. */
import { RAFT_RULES } from "@raftarium/lessons/rules";
import { markLiterals } from "../ui/literals.tsx";
import { decisionsAt, mainDecision, useDecisions } from "./use-decisions.ts";

export default function EventRule({ atUs }: { readonly atUs: number }) {
  const decision = mainDecision(decisionsAt(atUs, useDecisions(null)));
  if (decision === undefined) return null;
  return (
    <span className="event-rule">
      <b>Rule: {RAFT_RULES[decision.rules[0]].title}.</b> {markLiterals(decision.text)}
    </span>
  );
}
