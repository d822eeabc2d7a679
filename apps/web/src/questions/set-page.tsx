/** Shows a problem set: its overview with the grades and the link to hand in, or one of its questions. */
import { EXERCISE_LIMITS } from "@raftarium/lessons/challenges";
import { QUESTION_KINDS } from "@raftarium/lessons/questions";
import { useCallback, useId, useState } from "react";
import { CreatedLink, Field } from "../challenges/fields.tsx";
import { useServices } from "../state/hooks.ts";
import { showError } from "../state/ui.ts";
import { Button, TextButton } from "../ui/button.tsx";
import { focusPage, QuestionCard } from "./question.tsx";
import {
  adoptAnswers,
  changeSubmission,
  codeOf,
  encodeSubmission,
  gradeAnswers,
  IMPOSSIBLE,
  recordAnswer,
  setPageLink,
  type OpenAnswers,
  type OpenSet,
  type SetItem,
  type Submission,
} from "../challenges/problem-sets.ts";
import { saveStudentName } from "../challenges/progress.ts";
import { useItem } from "./use-item.ts";
import { useResult } from "./use-result.ts";

export function titleOf(item: SetItem): string {
  return "parts" in item ? QUESTION_KINDS[item.kind] : `Exercise: ${item.exercise.title}`;
}

interface OverviewProps extends OpenSet {
  readonly onOpen: (number: number) => void;
  readonly onChange: (change: Partial<Submission>) => void;
  readonly onAdopt: () => void;
}

/** Says whose answers a link shows, and offers to adopt them in place of the saved ones. */
function LinkNote({ saved, onAdopt }: Pick<OverviewProps, "saved" | "onAdopt">) {
  const id = useId();
  const own = new URL(setPageLink());
  own.searchParams.delete("answers");
  const count = saved.answers.filter((answer) => answer !== null).length;
  const replaced = [
    count > 0 && `your ${count === 1 ? "saved answer" : `${count} saved answers`}`,
    saved.name !== "" && `the name “${saved.name}”`,
  ].filter(Boolean);
  return (
    <div className="card">
      <p id={id}>
        You are viewing the answers of a link. They are read-only until you make them your own.
        {replaced.length > 0 ? <b> That replaces {replaced.join(" and ")}.</b> : null}
      </p>
      <p className="action-row">
        <a className="button" href={own.href}>
          {count > 0 ? "Open my saved answers" : "Start with no answers"}
        </a>
        <Button aria-describedby={id} onClick={onAdopt}>
          {replaced.length > 0 ? "Replace my answers" : "Make these answers mine"}
        </Button>
      </p>
    </div>
  );
}

function Overview({ onOpen, onChange, onAdopt, ...set }: OverviewProps) {
  const { title, items, queries, submission, place, saved } = set;
  const isReadOnly = place === "link";
  const { simulation } = useServices();
  const { name, answers } = submission;
  const grade = useCallback(
    () => gradeAnswers(items, answers, simulation!),
    [answers, items, simulation],
  );
  const { value: grades, problem } = useResult(grade);
  const hasName = name.trim() !== "";
  const link = useResult(
    useCallback(() => (hasName ? encodeSubmission(submission) : ""), [hasName, submission]),
  );
  const openCount = answers.filter((answer) => answer === null).length;
  const isStarted = openCount < items.length;
  const clear = () =>
    confirm("Delete your name and all answers to this set from this browser?") &&
    onChange({ name: "", answers: items.map(() => null) });
  return (
    <section ref={focusPage} tabIndex={-1} aria-label="Problem set">
      <p className="position">Set code {codeOf({ queries })}</p>
      <h2>{title || "Problem set"}</h2>
      <p className="premise" role="status">
        {problem ??
          (!isStarted && !isReadOnly
            ? "Your first answer to each problem counts. At the end, you hand in one link."
            : grades === undefined
              ? "Checking the answers…"
              : `${hasName ? `${name}: ` : ""}${grades.filter(Boolean).length} of ${items.length} correct${openCount === 0 ? "" : `, ${openCount} not answered`}.`)}
      </p>
      {isReadOnly ? <LinkNote saved={saved} onAdopt={onAdopt} /> : null}
      {place === "address" ? (
        <p className="note">
          These answers are not saved in this browser. Only this page's address keeps them.
        </p>
      ) : null}
      <ol className="problems">
        {items.map((item, at) => {
          const isRight = grades?.[at] ?? null;
          const solution = "parts" in item ? undefined : answers[at]?.[0];
          return (
            <li key={at}>
              <button type="button" className="problem-title" onClick={() => onOpen(at + 1)}>
                {titleOf(item)}
              </button>
              {solution === IMPOSSIBLE
                ? "“impossible”"
                : solution && <a href={`?${queries[at]}&solution=${solution}`}>replay</a>}
              <span data-correct={isRight}>
                {isRight === null
                  ? answers[at]
                    ? "…"
                    : "Not answered"
                  : isRight
                    ? "Correct"
                    : "Not correct"}
              </span>
            </li>
          );
        })}
      </ol>
      {answers.includes(null) && !isReadOnly ? (
        <Button className="primary" onClick={() => onOpen(answers.indexOf(null) + 1)}>
          {isStarted ? "Continue" : "Start"}
        </Button>
      ) : null}
      {isStarted && !isReadOnly ? (
        <details open>
          <summary>Hand in</summary>
          <div className="card">
            <p>
              The link contains your name and your answers. Send it to your lecturer, or open it on
              another computer to continue there.
            </p>
            <Field label="Your name">
              <input
                className="field"
                value={name}
                maxLength={EXERCISE_LIMITS.title}
                onChange={({ target }) => onChange({ name: target.value })}
              />
            </Field>
            <b role="status">{`${hasName ? "" : "Enter your name to get the link. "}${openCount === 0 ? "" : "Some problems have no answer yet."}`}</b>
            {link.value ? <CreatedLink link={link.value} /> : link.problem}
            {place === "browser" ? (
              <TextButton onClick={clear}>Delete my answers</TextButton>
            ) : null}
          </div>
        </details>
      ) : null}
    </section>
  );
}

export function SetPage({ set }: { readonly set: OpenSet }) {
  const [{ submission, place, saved }, setAnswers] = useState<OpenAnswers>(set);
  const [number, go] = useItem();
  const { items, title } = set;
  const item = items[number - 1];
  const isReadOnly = place === "link";
  const open = (next: number) =>
    "exercise" in (items[next - 1] ?? {})
      ? location.assign(setPageLink({ exercise: String(next) }))
      : go(next);
  if (item === undefined || "exercise" in item) {
    const change = (changed: Partial<Submission>) => {
      setAnswers({ submission: { ...submission, ...changed }, place, saved });
      if (changed.name !== undefined) saveStudentName(changed.name);
      changeSubmission((before) => ({ ...before, ...changed })).catch(showError);
    };
    const adopt = () => void adoptAnswers(saved).then(setAnswers, showError);
    const shown = { ...set, submission, place, saved };
    // Adoption removes the focused button, so a new overview takes the focus.
    return (
      <Overview
        key={String(isReadOnly)}
        {...shown}
        onOpen={open}
        onChange={change}
        onAdopt={adopt}
      />
    );
  }
  const isLast = number === items.length;
  return (
    <>
      <p className="position">
        {title || "Problem set"} · {number} of {items.length} ·{" "}
        {isReadOnly ? "the answers of a link are read-only" : "your first answer counts"}
        <TextButton onClick={() => go(0)}>All problems</TextButton>
      </p>
      <QuestionCard
        key={number}
        question={item}
        recorded={submission.answers[number - 1] ?? null}
        isReadOnly={isReadOnly}
        onCheck={(answer) => void recordAnswer(number - 1, answer).then(setAnswers, showError)}
        next={
          (isReadOnly || submission.answers[number - 1]) && (
            <Button className="primary" onClick={() => open(isLast ? 0 : number + 1)}>
              {isLast ? "Finish" : "Next problem"}
            </Button>
          )
        }
      />
    </>
  );
}
