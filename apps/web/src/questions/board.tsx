/** Shows the logs of a question, with an input on each node or entry that the learner can select. */
import {
  latestTermOf,
  type Answer,
  type Choice,
  type Part,
  type SolvedQuestion,
} from "@raftarium/lessons/questions";
import { newNode, type ClusterNode } from "@raftarium/observer";
import { useId } from "react";
import { LargeLog } from "../directed/large-log.tsx";

function nodesOf({ logs, down = [], sender }: SolvedQuestion): readonly ClusterNode[] {
  return logs.map((log, at) => ({
    ...newNode(at + 1),
    known: true,
    health: down.includes(at + 1) ? "crashed" : "running",
    role: "follower",
    term: latestTermOf(logs),
    lastIndex: log.length,
    entries: log.map((term, position) => ({
      index: position + 1,
      term,
      kind: "command",
      description: "entry",
    })),
    ...(sender?.nodeId === at + 1 && sender),
  }));
}

interface BoardProps {
  readonly question: SolvedQuestion;
  readonly answer: Answer;
  /** The parts that were answered wrongly, or null before the answer is checked. */
  readonly wrong: readonly Part[] | null;
  /** Null if the answer cannot be changed. */
  readonly onChange: ((answer: Answer) => void) | null;
}

export function Board({ question, answer, wrong, onChange }: BoardProps) {
  const { parts, logs, kind } = question;
  const id = useId();
  const choices = parts.flatMap((part, at) =>
    part.choices.map((choice) => ({ ...choice, part, at })),
  );
  /** The copies of an entry are labels of one input, so the keyboard visits each entry once. */
  const render = (
    { part, at, value, name, text }: Choice & { part: Part; at: number },
    hasInput = true,
  ) => {
    const isSelected = answer[at] === value;
    const isCheckbox = part.choices.length === 1;
    const mistake = isSelected ? "wrong" : part.accepted.join() === value ? "missed" : undefined;
    return (
      <label
        key={name}
        htmlFor={`${id}${name}`.replaceAll(" ", "-")}
        className={text === undefined ? "cell-option" : "option"}
        data-selected={isSelected ? "" : undefined}
        data-mistake={wrong?.includes(part) === true ? mistake : undefined}
      >
        {hasInput ? (
          <input
            id={`${id}${name}`.replaceAll(" ", "-")}
            type={isCheckbox ? "checkbox" : "radio"}
            name={`${id}${at}`}
            aria-label={name}
            checked={isSelected}
            disabled={onChange === null}
            onChange={() =>
              onChange?.(
                parts.map((_, each) =>
                  each !== at ? (answer[each] ?? "") : isSelected ? "" : value,
                ),
              )
            }
          />
        ) : null}
        {text}
      </label>
    );
  };
  return (
    <div className="board" data-kind={kind}>
      <LargeLog
        cells="terms"
        nodes={nodesOf(question)}
        columnCount={Math.max(1, ...logs.map(({ length }) => length))}
        marks={wrong === null ? [] : parts.flatMap(({ marks = [] }) => marks)}
        renderRemark={(nodeId) =>
          question.down?.includes(nodeId) === true
            ? "crashed"
            : question.sender?.nodeId === nodeId
              ? question.sender.role
              : choices.filter(({ part }) => part.nodeId === nodeId).map((each) => render(each))
        }
        renderCell={(nodeId, index) =>
          choices.flatMap((choice) => {
            const copy =
              choice.cells?.findIndex((cell) => cell.nodeId === nodeId && cell.index === index) ??
              -1;
            return copy === -1 ? [] : render(choice, copy === 0);
          })
        }
      />
      <p className="explanation">
        Each row is a node's log. The number and color of an entry give its term.
        {wrong !== null && parts.some(({ marks }) => marks)
          ? " Red outlines mark a contradiction."
          : ""}
      </p>
      {choices
        .filter(({ part, cells }) => part.nodeId === undefined && cells === undefined)
        .map((each) => render(each))}
    </div>
  );
}
