/** Asks one question, checks the answer, and explains each part of it. */
import {
  QUESTION_KINDS,
  wrongPartsOf,
  type Answer,
  type Part,
  type SolvedQuestion,
} from "@raftarium/lessons/questions";
import { useCallback, useRef, useState, type ReactNode } from "react";
import { Button, TextButton } from "../ui/button.tsx";
import { Board } from "./board.tsx";
import { Demonstration } from "./demonstration.tsx";
import { autoFocus, autoScrollTo } from "../ui/attention.ts";
import { markLiterals } from "../ui/literals.tsx";

interface ExplanationProps {
  readonly part: Part;
  readonly isWrong?: boolean;
  readonly startsOpen?: boolean;
}

export function Explanation({
  part: { verdict, reason, plan },
  isWrong = false,
  startsOpen = false,
}: ExplanationProps) {
  const [isOpen, setOpen] = useState(startsOpen);
  const item = useRef<HTMLLIElement>(null);
  const reveal = useCallback(() => {
    autoScrollTo(item.current);
  }, []);
  return (
    <li ref={item}>
      <p>
        {isWrong ? <span className="mistake">Your answer differs</span> : null}{" "}
        <b>{markLiterals(verdict)}</b> {markLiterals(reason)}{" "}
        {plan && (
          <TextButton aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {isOpen ? "Hide the run" : "Show the run"}
          </TextButton>
        )}
      </p>
      {plan && isOpen ? <Demonstration plan={plan} onReady={reveal} /> : null}
    </li>
  );
}

export function Statement({
  question: { kind, text, premise, message },
}: Pick<QuestionProps, "question">) {
  return (
    <>
      <h2>{QUESTION_KINDS[kind]}</h2>
      {text ? <p className="premise">{text}</p> : null}
      <p className="premise">{markLiterals(premise)}</p>
      {message && (
        <dl className="request-fields" translate="no">
          {Object.entries(message).map(([name, value]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </div>
          ))}
        </dl>
      )}
    </>
  );
}

/** Lets the keyboard and screen readers continue at the top of a new page. */
export function focusPage(element: HTMLElement | null): void {
  autoFocus(element, { preventScroll: true });
  element?.closest(".quiz")?.scrollTo({ top: 0, behavior: "instant" });
}

interface QuestionProps {
  readonly question: SolvedQuestion;
  /** The answer that was recorded for a set, or null if there is none yet. It is final. */
  readonly recorded?: Answer | null;
  /** True if the question cannot be answered, even without a recorded answer. */
  readonly isReadOnly?: boolean;
  readonly onCheck?: (answer: Answer, isCorrect: boolean) => void;
  /** The control that leads on, once the answer is checked. */
  readonly next: ReactNode;
}

export function QuestionCard({
  question,
  recorded,
  isReadOnly = false,
  onCheck,
  next,
}: QuestionProps) {
  const [draft, setDraft] = useState<Answer>([]);
  const [phase, setPhase] = useState<"open" | "incomplete" | "empty" | "checked">("open");
  const checkButton = useRef<HTMLButtonElement>(null);
  const { parts, instruction } = question;
  const answer = recorded ?? draft;
  const wrong = phase === "checked" || recorded != null ? wrongPartsOf(question, answer) : null;
  const demonstrated =
    phase === "checked" ? wrong?.find(({ plan }) => plan !== undefined) : undefined;
  const submit = () => {
    setPhase("checked");
    onCheck?.(answer, wrongPartsOf(question, answer).length === 0);
  };
  const check = () => {
    if (wrong !== null || isReadOnly) return;
    if (parts.some(({ choices }, at) => choices.length > 1 && !answer[at]))
      return setPhase("incomplete");
    // Another button confirms a final “none”, so that a double click or a held key cannot.
    if (recorded === null && !answer.some(Boolean)) setPhase("empty");
    else submit();
  };
  const answerNone = () => {
    checkButton.current?.focus();
    submit();
  };
  const change = (changed: Answer) => {
    setDraft(changed);
    setPhase("open");
  };
  return (
    <section ref={focusPage} tabIndex={-1} aria-label="Question">
      <Statement question={question} />
      <p className="instruction">{instruction}</p>
      <Board
        question={question}
        answer={answer}
        wrong={wrong}
        onChange={recorded == null && !isReadOnly ? change : null}
      />
      <div className="action-row grade">
        <Button
          ref={checkButton}
          className="primary"
          aria-disabled={wrong !== null || isReadOnly}
          onClick={check}
        >
          Check
        </Button>
        <p role="status">
          {phase === "empty" ? "Nothing is selected." : null}
          {phase === "incomplete" ? "Complete your answer first." : null}
          {isReadOnly && wrong === null ? "Not answered" : null}
          {wrong && (
            <b data-correct={wrong.length === 0}>
              {wrong.length === 0 ? "Correct" : "Not correct"}
            </b>
          )}
        </p>
        {phase === "empty" ? <Button onClick={answerNone}>Answer “none”</Button> : null}
        {wrong !== null || isReadOnly ? next : null}
      </div>
      {wrong && question.note ? <p className="note">{question.note}</p> : null}
      {wrong && (
        <ul className="explanations" aria-label="Explanations">
          {[...new Set([...wrong, ...parts])].map((part) => (
            <Explanation
              key={part.verdict}
              part={part}
              isWrong={wrong.includes(part)}
              startsOpen={part === demonstrated}
            />
          ))}
        </ul>
      )}
    </section>
  );
}
