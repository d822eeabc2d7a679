/**
 * The trace panel, which lists a run's events next to the lines printed at the time. Clicking an
 * event seeks to it.
 */
import { mainFinding, type Finding, type PrintedLine, type Step } from "@raftarium/any-raft";
import { messageKey } from "@raftarium/observer";
import { useEffect, useState, type ReactNode } from "react";
import { LessonLink } from "../lessons/lesson-link.tsx";
import { marked } from "../panels/time/marked.ts";
import { TextButton } from "../ui/button.tsx";
import { WordsLine } from "../ui/words.tsx";
import { ui } from "../state/ui.ts";
import { usePart, useServices, useTimeline } from "../state/use.ts";
import { linesBetween, linesNear } from "./beside.ts";
import type { Opened } from "./opened-run.ts";
import { PrintedPanel } from "./printed-panel.tsx";
import { lettersOf, useOutput } from "./shown.ts";
import { findingTitle, momentWords } from "./words.ts";

interface EventProps {
  readonly atUs: number;
  readonly words: ReactNode;
  readonly letter?: string | undefined;
  readonly isBroken?: boolean;
  /** The printed lines to show next to the event, or null if they are hidden. */
  readonly lines: readonly PrintedLine[] | null;
}

function Event({ atUs, words, letter, isBroken = false, lines }: EventProps) {
  const { timeline } = useServices();
  const isShown = useTimeline(({ soughtUs }) => soughtUs === atUs);
  return (
    <li className={isBroken ? "broken" : undefined} aria-current={isShown ? "true" : undefined}>
      <button type="button" title="Show this moment" onClick={() => timeline.seek(atUs)}>
        <time>{momentWords(atUs - timeline.recording().startUs())}</time>
        <b className="letter">{letter}</b>
        <span>{words}</span>
      </button>
      {lines === null ? null : <pre>{lines.map(({ text }) => text).join("\n")}</pre>}
    </li>
  );
}

/**
 * Explains a finding with the invariant, its section in the Raft paper, the suspected cause and a
 * related lesson.
 */
function Why({ finding }: { readonly finding: Finding }) {
  const { promise, section, cause, lessonId } = finding;
  return (
    <div className="why">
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

function Steps({ opened, finding, isBeside }: ViewProps & { readonly finding: Finding }) {
  const { steps, atUs, sentence, nodeIds, kind } = finding;
  const letters = lettersOf(steps);
  const beside = (at: number, nodeId: number) =>
    isBeside ? linesNear(opened.printed, at, nodeId) : null;
  const lastId = nodeIds.at(-1) ?? 0;
  return (
    <>
      <ol className="story">
        {steps.map((step, at) => (
          <Event
            // oxlint-disable-next-line react/no-array-index-key -- the steps of a finding never change
            key={at}
            atUs={step.atUs}
            letter={step.messageId && letters.get(messageKey(step.messageId))}
            words={<WordsLine words={step.words} />}
            lines={beside(step.atUs, step.nodeId)}
          />
        ))}
        <Event
          atUs={atUs}
          words={<WordsLine words={sentence} />}
          isBroken={kind === "promise"}
          lines={beside(atUs, lastId)}
        />
      </ol>
      <Why finding={finding} />
      <Others opened={opened} finding={finding} />
    </>
  );
}

function Others({ opened, finding }: Pick<ViewProps, "opened"> & { readonly finding: Finding }) {
  const { timeline } = useServices();
  const others = opened.run.findings.filter((other) => other !== finding).slice(0, 20);
  if (others.length === 0) return null;
  return (
    <div className="others">
      <h3 className="panel-title">Also in this run</h3>
      <ul>
        {others.map((other) => (
          <li key={`${other.name} ${other.atUs} ${other.line}`}>
            <TextButton onClick={() => timeline.seek(other.atUs)}>
              {findingTitle(other)} at {momentWords(other.atUs - opened.run.firstUs)}
            </TextButton>{" "}
            <WordsLine words={other.sentence} />
          </li>
        ))}
      </ul>
    </div>
  );
}

interface ViewProps {
  readonly opened: Opened;
  readonly isBeside: boolean;
}

const EVENTS_MAX = 500;

function All({ opened, isBeside }: ViewProps) {
  const selected = usePart(ui, ({ selectedNodeId }) => selectedNodeId);
  const events = opened.story.filter(
    ({ nodeIds }) => selected === null || nodeIds.includes(selected),
  );
  const between = (fromUs: number, toUs = Infinity, nodeId = 0) =>
    linesBetween(opened.printed, fromUs, toUs, nodeId);
  if (events.length === 0) return <p className="empty">Nothing has happened yet.</p>;
  return (
    <>
      <ol className="story">
        {events.slice(0, EVENTS_MAX).map(({ id, atUs, nodeIds, words, tone }, at) => (
          <Event
            key={id}
            atUs={atUs}
            words={<WordsLine words={words} />}
            isBroken={tone === "broken"}
            lines={isBeside ? between(atUs, events[at + 1]?.atUs, nodeIds.at(-1)) : null}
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
 * Returns a time span that covers the last burst of messages before a finding, such as an election.
 * Earlier steps may be much older.
 */
function spanOf(steps: readonly Step[], atUs: number): number {
  const ago = steps.flatMap((step) => (step.messageId === undefined ? [] : [atUs - step.atUs]));
  const last = Math.min(...ago);
  return Math.max(SPAN_US_MIN, 1.4 * Math.max(...ago.filter((us) => us <= 10 * last + 1000), 0));
}
const SPAN_US_MIN = 2000;

/** The time span for a run without a finding, which covers a few heartbeats. */
const CALM_SPAN_US = 300_000;

/** Publishes the finding's message letters to the stage and the time diagram. */
function useLetters(finding: Finding | null, hasClients: boolean): void {
  useEffect(() => {
    const { steps, atUs } = finding ?? { steps: [], atUs: 0 };
    const spanUs = finding === null ? CALM_SPAN_US : spanOf(steps, atUs);
    marked.set({ letters: lettersOf(steps), spanUs, hasClients });
    return () => marked.set(null);
  }, [finding, hasClients]);
}

export function StoryPanel() {
  const [{ opened }] = useOutput();
  const finding = opened === null ? null : mainFinding(opened.run);
  const [chosen, setChosen] = useState<ViewName | null>(null);
  const [wished, setBeside] = useState(true);
  useLetters(finding, opened?.hasClients === true);
  if (opened === null) return <p className="empty">Being read…</p>;
  const isBeside = wished && opened.printed.length > 0;
  const view = chosen === null || (chosen === "why" && finding === null) ? null : chosen;
  const shown = view ?? (finding === null ? "all" : "why");
  const names = (Object.keys(VIEWS) as ViewName[]).filter(
    (name) => name !== "why" || finding !== null,
  );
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
            aria-pressed={isBeside}
            onClick={() => setBeside(!isBeside)}
          >
            {isBeside ? "hide what it printed" : "show what it printed"}
          </TextButton>
        )}
      </div>
      <div className="happened-body scrolls" data-beside={isBeside}>
        {shown === "printed" ? (
          <PrintedPanel opened={opened} />
        ) : shown === "why" && finding !== null ? (
          <Steps opened={opened} finding={finding} isBeside={isBeside} />
        ) : (
          <All opened={opened} isBeside={isBeside} />
        )}
      </div>
    </section>
  );
}
