/** Renders a step's prediction: first the question, then the user's choice, and finally the verdict. */
import type { PredictionAnswer, PredictionChoice, LessonSpan } from "@raftarium/lessons";
import { useId } from "react";
import { RichText } from "../ui/rich-text.tsx";

interface PredictionProps {
  readonly question: readonly LessonSpan[];
  readonly options: readonly (readonly LessonSpan[])[];
  readonly nodeIds: readonly number[];
  readonly onChoose: (answer: PredictionAnswer) => void;
}

function NodeSelection({ nodeIds, onChoose }: Pick<PredictionProps, "nodeIds" | "onChoose">) {
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        onChoose(new FormData(event.currentTarget).getAll("node").map(Number));
      }}
    >
      {nodeIds.map((nodeId) => (
        <label key={nodeId} className="button">
          <input type="checkbox" name="node" value={nodeId} /> Node {nodeId}
        </label>
      ))}
      <span className="muted">Select any number, or none.</span>
      <button type="submit" className="button">
        Confirm
      </button>
    </form>
  );
}

/**
 * Renders a prediction question. The options are not radio buttons, because the arrow keys already
 * navigate between the lesson's steps.
 */
export function PredictionPrompt({ question, options, nodeIds, onChoose }: PredictionProps) {
  const id = useId();
  return (
    <div className="prediction" role="group" aria-labelledby={id}>
      <p id={id}>
        <b>Predict:</b> <RichText spans={question} />{" "}
        <span className="muted">(Next skips this.)</span>
      </p>
      {nodeIds.length === 0 ? null : <NodeSelection nodeIds={nodeIds} onChoose={onChoose} />}
      {options.map((option, at) => (
        <button key={at} type="button" onClick={() => onChoose(at)}>
          <span>
            <RichText spans={option} />
          </span>
        </button>
      ))}
    </div>
  );
}

export function predictionLabel({ isRight }: Pick<PredictionChoice, "isRight">): string {
  return isRight === null ? "You predict:" : isRight ? "You were right:" : "You predicted:";
}

export function PredictionFeedback({ text, isRight, misconception }: PredictionChoice) {
  const label = predictionLabel({ isRight });
  return (
    <span className="choice">
      <b>{label}</b> “<RichText spans={text} />” {isRight === false ? <b>Not quite. </b> : null}
      <RichText spans={misconception} glossary="keyboard" />
    </span>
  );
}
