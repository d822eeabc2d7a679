/** One line of 'What happened': its outcome, which expands to its steps and a replay. */
import type { ReplaySubject, Story, StoryLine } from "@raftarium/narration";
import { useEffect, useId, useRef, useState, type ReactNode } from "react";
import { useSelector, useServices } from "../../state/hooks.ts";
import { walkthroughStore } from "../../state/walkthrough.ts";
import { Button } from "../../ui/button.tsx";
import { GlossaryText } from "../../ui/glossary-text.tsx";
import { RichText } from "../../ui/rich-text.tsx";
import { MomentButton } from "../moment-line.tsx";
import { OutageLink } from "../outages/outage-link.tsx";

/**
 * How much a line shows until the user expands or collapses it. A `reference` is only the title of a
 * request whose caveat and controls are in the Result.
 */
export type StoryDetail = "reference" | "title" | "summary" | "steps";

interface StoryItemProps {
  readonly line: StoryLine;
  readonly detail: StoryDetail;
  /** Replaces the line's title. */
  readonly title?: ReactNode;
  /** Figures that follow the steps. */
  readonly figures?: ReactNode;
  /** Stands for the figures while the line shows only its title. */
  readonly duration?: string | null;
  /** Controls that stay visible when the steps are collapsed. */
  readonly children?: ReactNode;
}

/** The ids of the lines that the user expanded. A request is remounted when it leaves the Result. */
const expandedIds = new WeakMap<Story, Set<string>>();

export function StoryItem(props: StoryItemProps) {
  const { line, detail, title, figures = null, duration = null, children } = props;
  const titleId = useId();
  const { story } = useServices().timeline.recording();
  const [wasExpanded] = useState(
    () => detail !== "reference" && expandedIds.get(story)?.has(line.id) === true,
  );
  const [choice, setChoice] = useState<boolean | null>(null);
  // The line stays visible only until the walkthrough's code has loaded.
  const isOpening = useSelector(walkthroughStore, (state) => state.line?.id === line.id);
  const item = useRef<HTMLLIElement>(null);
  // The steps of a line at the bottom of the list would otherwise open out of sight.
  useEffect(() => {
    if (choice === true) item.current?.scrollIntoView({ block: "nearest" });
  }, [choice]);
  const isExpandedByUser = choice ?? wasExpanded;
  const isOpen = choice ?? (wasExpanded || detail === "steps");
  const toggle = (): void => {
    const ids = expandedIds.get(story) ?? new Set();
    if (isOpen) ids.delete(line.id);
    else expandedIds.set(story, ids.add(line.id));
    setChoice(!isOpen);
  };
  const { steps, summary, note = "", replay } = line;
  const openWalkthrough = (subject: ReplaySubject): void => {
    const shown = document.getElementById(titleId)?.textContent ?? "";
    walkthroughStore.change({
      line: { id: line.id, title: shown, note: `${line.caveat ?? ""} ${note}`.trim(), subject },
    });
  };
  const isSummarized = !isOpen && detail === "summary";
  const explanation = isSummarized ? (summary ?? note) : isOpen && note;
  return (
    <li ref={item} className="story-line" data-topic={line.topic} tabIndex={-1} data-line={line.id}>
      <div className="story-title">
        <p id={titleId}>{title ?? <RichText spans={line.title} />}</p>
        {isOpen || isSummarized || duration === null ? null : (
          <span className="duration">{duration}</span>
        )}
        {line.topic === "load" || line.topic === "omission" ? null : (
          // panels.css stretches this button over the title.
          <button
            type="button"
            className="expand"
            aria-label="Details"
            aria-describedby={titleId}
            aria-expanded={isOpen}
            onClick={toggle}
          />
        )}
      </div>
      {line.topic === "election" ? <OutageLink line={line} /> : null}
      {line.caveat && detail !== "reference" ? (
        <p className="why">
          <GlossaryText>{line.caveat}</GlossaryText>{" "}
        </p>
      ) : null}
      {isOpen && steps.length > 0 ? (
        // The steps are not list items, so that the region has one item for each thing that happened.
        <div className="steps" aria-live="off">
          {[...new Set(steps)].map((step) => (
            <p key={step}>
              <GlossaryText>{step}</GlossaryText>{" "}
            </p>
          ))}
        </div>
      ) : null}
      {explanation ? (
        <p className="why">
          <GlossaryText>{explanation}</GlossaryText>{" "}
        </p>
      ) : null}
      {detail === "reference" ? null : children}
      {isOpen || isSummarized ? (
        <p className="afterword" aria-live="off">
          {replay === undefined ? null : (
            <Button
              className="replay"
              title="Steps through the decisions that led to this"
              onClick={() => openWalkthrough(replay)}
            >
              {isOpening ? "Opening…" : "Replay"}
            </Button>
          )}{" "}
          <span>{figures}</span> {isExpandedByUser ? <MomentButton atUs={line.atUs} /> : null}
        </p>
      ) : null}
    </li>
  );
}
