/**
 * The trace panel, which lists a run's events next to the lines printed at the time. Clicking an
 * event seeks to it.
 */
import { formatSourceLines, mainFinding, type Finding, type PrintedLine } from "@raftarium/see";
import { messageKey } from "@raftarium/observer";
import { useEffect, useRef, useState, type ReactNode } from "react";
import { LessonLink } from "../lessons/lesson-link.tsx";
import { messageAnnotationsStore } from "../panels/time/annotations.ts";
import { TextButton } from "../ui/button.tsx";
import { RichText } from "../ui/rich-text.tsx";
import { uiStore } from "../state/ui.ts";
import { useSelector, useServices, useTimeline } from "../state/hooks.ts";
import { linesBetween, linesNear } from "./related-lines.ts";
import type { RunDetails } from "./run-collector.ts";
import { PrintedLinesPanel } from "./printed-panel.tsx";
import { assignMessageLetters, useOutput } from "./context.ts";
import { findingTimeSpanUs, groupFindings } from "./findings.ts";
import { findingTitle, formatRunTime } from "./format.ts";

interface TraceEventProps {
  readonly atUs: number;
  readonly content: ReactNode;
  readonly letter?: string | undefined;
  readonly isBroken?: boolean;
  /** The printed lines to show next to the event, or null if they are hidden. */
  readonly lines: readonly PrintedLine[] | null;
}

function TraceEvent({ atUs, content, letter, isBroken = false, lines }: TraceEventProps) {
  const { timeline } = useServices();
  const isShown = useTimeline(({ seekUs }) => seekUs === atUs);
  return (
    <li className={isBroken ? "broken" : undefined} aria-current={isShown ? "true" : undefined}>
      <button type="button" title="Show this moment" onClick={() => timeline.seek(atUs)}>
        <time>{formatRunTime(atUs - timeline.recording().startUs())}</time>
        <b className="letter">{letter}</b>
        <span>{content}</span>
      </button>
      {lines === null ? null : <pre translate="no">{lines.map(({ text }) => text).join("\n")}</pre>}
    </li>
  );
}

/**
 * Explains a finding with the invariant, its section in the Raft paper, the suspected cause and a
 * related lesson.
 */
function Explanation({ finding }: { readonly finding: Finding }) {
  const { promise, section, cause, lessonId, source } = finding;
  return (
    <div className="why">
      {source === null ? null : <p>{formatSourceLines(source)}</p>}
      {promise === "" ? null : <p>{promise}</p>}
      <p>
        {section === null ? null : <b>Section {section}. </b>}
        {cause}
      </p>
      {lessonId === null ? null : (
        <p>
          <LessonLink name={lessonId}>See how it should go, in a lesson</LessonLink>
        </p>
      )}
    </div>
  );
}

function Steps({ opened, finding, showsPrinted }: ViewProps & { readonly finding: Finding }) {
  const { steps, atUs, sentence, nodeIds, kind } = finding;
  const letters = assignMessageLetters(steps);
  const printedNear = (at: number, nodeId: number) =>
    showsPrinted ? linesNear(opened.printed, at, nodeId) : null;
  const lastId = nodeIds.at(-1) ?? 0;
  return (
    <>
      <ol className="story">
        {steps.map((step, at) => (
          <TraceEvent
            key={at}
            atUs={step.atUs}
            letter={step.messageId && letters.get(messageKey(step.messageId))}
            content={<RichText spans={step.words} />}
            lines={printedNear(step.atUs, step.nodeId)}
          />
        ))}
        <TraceEvent
          atUs={atUs}
          content={<RichText spans={sentence} />}
          isBroken={kind === "promise"}
          lines={printedNear(atUs, lastId)}
        />
      </ol>
      <Explanation finding={finding} />
    </>
  );
}

interface FindingProps {
  readonly opened: RunDetails;
  readonly finding: Finding;
  readonly onSelect: (finding: Finding) => void;
}

function FindingLink({ opened, finding, onSelect }: FindingProps) {
  return (
    <>
      <TextButton onClick={() => onSelect(finding)}>
        {findingTitle(finding)} at {formatRunTime(finding.atUs - opened.run.firstUs)}
      </TextButton>{" "}
      <RichText spans={finding.sentence} />
    </>
  );
}

const keyOf = ({ name, atUs, line }: Finding): string => `${name} ${atUs} ${line}`;

function OtherFindings({ opened, finding, onSelect }: FindingProps) {
  const groups = groupFindings(
    opened.run.findings.filter((other) => keyOf(other) !== keyOf(finding)),
  );
  if (groups.length === 0) return null;
  return (
    <div className="others">
      <h3 className="panel-title">Also in this run</h3>
      <ul>
        {groups.map(({ first, similar }) => (
          <li key={keyOf(first)}>
            <FindingLink opened={opened} finding={first} onSelect={onSelect} />
            {similar.length === 0 ? null : (
              <details>
                <summary>{similar.length} more of this kind</summary>
                <ul>
                  {similar.map((other) => (
                    <li key={keyOf(other)}>
                      <FindingLink opened={opened} finding={other} onSelect={onSelect} />
                    </li>
                  ))}
                </ul>
              </details>
            )}
          </li>
        ))}
      </ul>
    </div>
  );
}

interface ViewProps {
  readonly opened: RunDetails;
  readonly showsPrinted: boolean;
}

const EVENTS_MAX = 500;

function AllEvents({ opened, showsPrinted }: ViewProps) {
  const selected = useSelector(uiStore, ({ selectedNodeId }) => selectedNodeId);
  const events = opened.trace.filter(
    ({ nodeIds }) => selected === null || nodeIds.includes(selected),
  );
  const between = (fromUs: number, toUs = Infinity, nodeId = 0) =>
    linesBetween(opened.printed, fromUs, toUs, nodeId);
  if (events.length === 0) return <p className="empty">Nothing has happened yet.</p>;
  return (
    <>
      <ol className="story">
        {events.slice(0, EVENTS_MAX).map(({ id, atUs, nodeIds, words: content, tone }, at) => (
          <TraceEvent
            key={id}
            atUs={atUs}
            content={<RichText spans={content} />}
            isBroken={tone === "broken"}
            lines={showsPrinted ? between(atUs, events[at + 1]?.atUs, nodeIds.at(-1)) : null}
          />
        ))}
      </ol>
      {events.length > EVENTS_MAX ? (
        <p className="empty">Only the first {EVENTS_MAX} events are listed.</p>
      ) : null}
    </>
  );
}

const VIEWS = { why: "How it came to this", all: "All that happened", printed: "Printed" } as const;
type ViewName = keyof typeof VIEWS;

/**
 * The time span that the time diagram shows for a run without a finding. It covers a few
 * heartbeats.
 */
const DEFAULT_SPAN_US = 300_000;

/**
 * Passes the letters that label the finding's messages to the cluster drawing and the time diagram.
 */
function useLetters(finding: Finding | null, opened: RunDetails | null): void {
  const hasClients = opened?.hasClients === true;
  const spanUs =
    finding === null || opened === null
      ? DEFAULT_SPAN_US
      : findingTimeSpanUs(finding, opened.run, opened.requestTimesUs);
  useEffect(() => {
    const labels = finding?.steps.flatMap(({ messageId, label }) =>
      messageId === undefined || label === undefined
        ? []
        : [[messageKey(messageId), label] as const],
    );
    messageAnnotationsStore.set({
      labels: new Map(labels),
      letters: assignMessageLetters(finding?.steps ?? []),
      spanUs,
      atUs: finding?.atUs ?? null,
      hasClients,
    });
    return () => messageAnnotationsStore.set(null);
  }, [finding, hasClients, spanUs]);
}

export function TracePanel() {
  const [{ opened, finding: selected, problem }, output] = useOutput();
  const body = useRef<HTMLDivElement>(null);
  const finding = opened === null ? null : (selected ?? mainFinding(opened.run));
  const [chosen, setChosen] = useState<ViewName | null>(null);
  const [wantsPrinted, setWantsPrinted] = useState(true);
  useLetters(finding, opened);
  if (opened === null) return <p className="empty">{problem ?? "Being read…"}</p>;
  const showsPrinted = wantsPrinted && opened.printed.length > 0;
  // Without a chain of events, the explanation is shown above the whole trace instead.
  const hasChain = finding !== null && finding.steps.length > 0;
  const view = chosen === "why" && !hasChain ? null : chosen;
  const shown = view ?? (hasChain ? "why" : "all");
  const names = (Object.keys(VIEWS) as ViewName[]).filter((name) => name !== "why" || hasChain);
  const select = (other: Finding): void => {
    output.explain(other);
    setChosen(null);
    // The clicked button disappears, so the focus moves to the start of the new explanation.
    body.current?.focus();
    body.current?.scrollTo(0, 0);
  };
  const others = finding && <OtherFindings opened={opened} finding={finding} onSelect={select} />;
  return (
    <section className="happened" aria-label="What happened">
      <div className="happened-head">
        {names.map((name) => (
          <TextButton key={name} aria-pressed={name === shown} onClick={() => setChosen(name)}>
            {VIEWS[name]}
            {name === "printed" ? ` (${opened.printed.length})` : ""}
          </TextButton>
        ))}
        {shown === "printed" || opened.printed.length === 0 ? null : (
          <TextButton
            className="beside"
            aria-pressed={showsPrinted}
            onClick={() => setWantsPrinted(!showsPrinted)}
          >
            {showsPrinted ? "hide what it printed" : "show what it printed"}
          </TextButton>
        )}
      </div>
      <div ref={body} tabIndex={-1} className="happened-body scrolls" data-beside={showsPrinted}>
        {shown === "printed" ? (
          <PrintedLinesPanel opened={opened} />
        ) : shown === "why" && finding !== null ? (
          <>
            <Steps opened={opened} finding={finding} showsPrinted={showsPrinted} />
            {others}
          </>
        ) : (
          <>
            {finding === null || hasChain ? null : <Explanation finding={finding} />}
            {hasChain ? null : others}
            <AllEvents opened={opened} showsPrinted={showsPrinted} />
          </>
        )}
      </div>
    </section>
  );
}
