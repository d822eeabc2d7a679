/** The Code button of a rule, which is offered only if the displayed nodes run that code. */
import { runsCodeOf } from "@raftarium/lessons/rules";
import "./rules.css";
import { useServices, useTimeline } from "../state/hooks.ts";
import { lazyComponent } from "../ui/lazy-component.tsx";
import type { CodeListingProps } from "./code-listing.tsx";

const CodeListing = lazyComponent(
  () => import("./code-listing.tsx"),
  <p className="muted" role="status">
    Loading the code…
  </p>,
);

interface RuleCodeProps extends CodeListingProps {
  readonly isOpen: boolean;
  readonly onToggle: () => void;
}

export function RuleCode({ isOpen, onToggle, ...listing }: RuleCodeProps) {
  const { timeline } = useServices();
  if (!useTimeline(() => runsCodeOf(timeline.recording().view(), listing.rule))) return null;
  return (
    <div className="rule-code">
      <button type="button" aria-expanded={isOpen} onClick={onToggle}>
        Code
      </button>
      {isOpen ? <CodeListing key={listing.step?.code} {...listing} /> : null}
    </div>
  );
}
