/** The Code button of a rule, which is offered only if the displayed nodes run that code. */
import { runsCodeOf, type RuleName } from "@raftarium/lessons/rules";
import "./rules.css";
import { useServices, useTimeline } from "../state/hooks.ts";
import { lazyComponent } from "../ui/lazy-component.tsx";

const CodeListing = lazyComponent(() => import("./code-listing.tsx"));

interface RuleCodeProps {
  readonly rule: RuleName;
  readonly isOpen: boolean;
  readonly onToggle: () => void;
}

export function RuleCode({ rule, isOpen, onToggle }: RuleCodeProps) {
  const { timeline } = useServices();
  if (!useTimeline(() => runsCodeOf(timeline.recording().view(), rule))) return null;
  return (
    <div className="rule-code">
      <button type="button" aria-expanded={isOpen} onClick={onToggle}>
        Code
      </button>
      {isOpen ? <CodeListing rule={rule} /> : null}
    </div>
  );
}
