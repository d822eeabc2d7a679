/** Renders a step's prediction: first the question, then the user's choice, and finally the verdict. */
import type { PredictionChoice, LessonSpan } from "@raftarium/lessons";
import { useId } from "react";
import { RichText } from "../ui/rich-text.tsx";

interface PredictionProps {
  readonly question: readonly LessonSpan[];
  readonly options: readonly (readonly LessonSpan[])[];
  readonly onChoose: (option: number) => void;
}

/**
 * Renders a prediction question. The options are not radio buttons, because the arrow keys already
 * navigate between the lesson's steps.
 */
export function PredictionPrompt({ question, options, onChoose }: PredictionProps) {
  const id = useId();
  return (
    <div className="prediction" role="group" aria-labelledby={id}>
      <p id={id}>
        <b>Predict:</b> <RichText spans={question} />{" "}
        <span className="muted">(Next skips this.)</span>
      </p>
      {options.map((option, at) => (
        // oxlint-disable-next-line react/no-array-index-key -- options are identified only by their position
        <button key={at} type="button" onClick={() => onChoose(at)}>
          <span>
            <RichText spans={option} />
          </span>
        </button>
      ))}
    </div>
  );
}

export function PredictionFeedback({ text, isRight, misconception }: PredictionChoice) {
  const label = isRight === null ? "You predict:" : isRight ? "You were right:" : "You predicted:";
  return (
    <span className="choice">
      <b>{label}</b> “<RichText spans={text} />” {isRight === false ? <b>Not quite. </b> : null}
      <RichText spans={misconception} glossary="keyboard" />
    </span>
  );
}
