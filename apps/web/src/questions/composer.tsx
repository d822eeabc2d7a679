/** The page on which a lecturer writes questions, and combines them with exercises into a set. */
import { EXERCISE_LIMITS } from "@raftarium/lessons/challenges";
import {
  fail,
  logLinesOf,
  QUESTION_KINDS,
  QUESTION_PARAMETERS,
  type QuestionKind,
  type SolvedQuestion,
} from "@raftarium/lessons/questions";
import { useCallback, useEffect, useRef, useState } from "react";
import { CreatedLink, Field } from "../challenges/fields.tsx";
import { readSessionStorage, writeSessionStorage } from "../base/browser-storage.ts";
import { showError, showNotice } from "../state/ui.ts";
import { Button, TextButton } from "../ui/button.tsx";
import { Board } from "./board.tsx";
import { Explanation, Statement } from "./question.tsx";
import { titleOf } from "./set-page.tsx";
import {
  checkSetSize,
  codeOf,
  decodeItem,
  decodeSet,
  encodeSet,
  linkTo,
  loadDraftSet,
  saveDraftSet,
  solveQuery,
  type ProblemSet,
} from "../challenges/problem-sets.ts";
import { useResult } from "./use-result.ts";

const FORM_KEY = "raftarium.question";
const EXAMPLE = "question=next-leader&logs=1.1.3_1.1.2.2_1.1";
const NOT_EDITED = { at: -1, query: "" };
const PARAMETER_FIELDS: Readonly<Record<string, readonly [label: string, placeholder: string]>> = {
  down: ["Crashed nodes", "none"],
  from: ["Sender", "1"],
  prev: ["prevLogIndex", "last index"],
  count: ["Number of entries", "all"],
  term: ["Term that the sender leads", "a new one"],
};

/** The form's fields have the names of a link's parameters. */
type Form = Readonly<Record<string, string>>;

const parametersOf = (form: Form): readonly string[] =>
  QUESTION_PARAMETERS[form["question"] as QuestionKind] ?? [];

function formOf(query: string): Form {
  const form = Object.fromEntries(new URLSearchParams(query));
  return { ...form, logs: logLinesOf(form["logs"] ?? "") };
}

function queryOf(form: Form): string {
  const logs = (form["logs"] ?? "")
    .trim()
    .replaceAll(/\s*\n\s*/g, "_")
    .replaceAll(/[\s,]+/g, ".");
  const pairs = ["question", "logs", ...parametersOf(form), "text"].map((name) => [
    name,
    name === "logs" ? logs : (form[name] ?? "").trim(),
  ]);
  return new URLSearchParams(pairs.filter(([, value]) => value !== "")).toString();
}

function QuestionFields({
  form,
  onChange,
}: {
  readonly form: Form;
  readonly onChange: (form: Form) => void;
}) {
  const bind = (name: string) => ({
    className: "field",
    value: form[name] ?? "",
    onChange: ({ target }: { target: { value: string } }) =>
      onChange({ ...form, [name]: target.value }),
  });
  return (
    <>
      <Field label="Kind of question">
        <select {...bind("question")}>
          {Object.entries(QUESTION_KINDS).map(([kind, text]) => (
            <option key={kind} value={kind}>
              {text}
            </option>
          ))}
        </select>
      </Field>
      <Field
        label="Logs"
        note="One line for each node, with the term of each entry. Write - for an empty log, and x for a missing entry."
      >
        <textarea
          {...bind("logs")}
          rows={Math.max(4, (form["logs"] ?? "").split("\n", 10).length)}
          spellCheck={false}
          data-logs=""
        />
      </Field>
      <div className="field-pairs">
        {parametersOf(form).map((name) => (
          <Field key={name} label={PARAMETER_FIELDS[name]![0]}>
            <input {...bind(name)} placeholder={PARAMETER_FIELDS[name]![1]} />
          </Field>
        ))}
      </div>
      <Field label="Introduction (optional)">
        <textarea {...bind("text")} rows={2} />
      </Field>
    </>
  );
}

function Preview({ question }: { readonly question: SolvedQuestion }) {
  const { parts } = question;
  return (
    <>
      <Statement question={question} />
      <Board
        question={question}
        answer={parts.map(({ accepted }) => accepted[0]!)}
        wrong={[]}
        onChange={null}
      />
      {question.note ? <p className="note">{question.note}</p> : null}
      <ul className="explanations">
        {parts.map((part) => (
          <Explanation key={JSON.stringify(part)} part={part} />
        ))}
      </ul>
    </>
  );
}

/** Appends the problems of a link to a question, an exercise or another set. */
async function withLinked({ title, queries }: ProblemSet, link: string): Promise<ProblemSet> {
  if (link.split("?set=").length > 2)
    fail("one link", "there are several. To grade hand-in links, choose “Grade”");
  const parameters = new URLSearchParams(link.trim().split("?")[1]);
  if (parameters.has("set")) {
    const other = await decodeSet(parameters.get("set") ?? "");
    const added = other.queries.filter((query) => !queries.includes(query));
    return { title: title || other.title, queries: [...queries, ...added] };
  }
  if (!parameters.has("question") && !parameters.has("exercise"))
    fail("a link to a question, an exercise or a set", "this is none of them");
  parameters.delete("solution");
  await decodeItem(parameters.toString());
  return { title, queries: [...queries, parameters.toString()] };
}

interface SetEditorProps {
  readonly set: ProblemSet;
  readonly onChange: (set: ProblemSet) => void;
  readonly onGrow: (grown: ProblemSet) => Promise<void>;
  readonly onEdit: (at: number) => void;
}

function SetEditor({ set, onChange, onGrow, onEdit }: SetEditorProps) {
  const { title, queries } = set;
  const [pasted, setPasted] = useState("");
  const { value: items } = useResult(
    useCallback(() => Promise.all(queries.map(decodeItem)), [queries]),
  );
  const link = useResult(useCallback(() => encodeSet(set), [set]));
  const splice = (at: number, count: number, ...added: string[]) =>
    onChange({ title, queries: queries.toSpliced(at, count, ...added) });
  const startNewSet = () =>
    confirm("Start a new set? To edit this one later, keep its link and add it here again.") &&
    onChange({ title: "", queries: [] });
  return (
    <section className="card" aria-label="Your set">
      <h3>Your set</h3>
      {queries.length === 0 ? null : <p className="muted">Set code {codeOf(set)}</p>}
      <Field label="Title of the set">
        <input
          className="field"
          value={title}
          maxLength={EXERCISE_LIMITS.title}
          onChange={({ target }) => onChange({ queries, title: target.value })}
        />
      </Field>
      <ol className="problems">
        {queries.map((query, at) => (
          <li key={at}>
            <a className="problem-title" href={linkTo(query)} target="_blank" rel="noreferrer">
              {items?.[at] ? titleOf(items[at]) : "…"}
            </a>
            {"question" in formOf(query) ? (
              <TextButton aria-label={`Edit problem ${at + 1}`} onClick={() => onEdit(at)}>
                edit
              </TextButton>
            ) : null}
            {at === 0 ? null : (
              <TextButton
                aria-label={`Move problem ${at + 1} up`}
                onClick={() => splice(at - 1, 2, query, queries[at - 1]!)}
              >
                up
              </TextButton>
            )}
            <TextButton aria-label={`Remove problem ${at + 1}`} onClick={() => splice(at, 1)}>
              remove
            </TextButton>
          </li>
        ))}
      </ol>
      {queries.length === 0 ? (
        <p className="muted">Add a question or an exercise to get a link for your students.</p>
      ) : link.value === undefined ? (
        <p role="alert">{link.problem}</p>
      ) : (
        <CreatedLink link={link.value} />
      )}
      <Field label="Link to an existing question, exercise or set">
        <input
          className="field"
          value={pasted}
          onChange={({ target }) => setPasted(target.value)}
        />
      </Field>
      <p className="action-row">
        <Button
          onClick={() =>
            void withLinked(set, pasted)
              .then(onGrow)
              .then(() => setPasted(""), showError)
          }
        >
          Add from the link
        </Button>
        <a className="button" href="?simulate&editor">
          Make an exercise
        </a>
        {queries.length === 0 ? null : <Button onClick={startNewSet}>New set</Button>}
      </p>
    </section>
  );
}

export function Composer() {
  const [form, setForm] = useState(() => formOf(readSessionStorage(FORM_KEY) ?? EXAMPLE));
  const [set, setSet] = useState(loadDraftSet);
  const latestSet = useRef(set);
  useEffect(() => void (latestSet.current = set), [set]);
  /** The question of the set that the form replaces, if any. A set can have a question twice. */
  const [edited, setEdited] = useState(NOT_EDITED);
  const card = useRef<HTMLElement>(null);
  const query = queryOf(form);
  useEffect(() => void writeSessionStorage(FORM_KEY, query), [query]);
  useEffect(() => {
    // The exercise editor may add to the set from another tab.
    const reload = () => setSet(loadDraftSet());
    addEventListener("storage", reload);
    return () => removeEventListener("storage", reload);
  }, []);
  const { value: question, problem } = useResult(useCallback(() => solveQuery(query), [query]));
  const editedAt =
    set.queries[edited.at] === edited.query ? edited.at : set.queries.indexOf(edited.query);
  const change = (changed: ProblemSet) => {
    setSet(changed);
    saveDraftSet(changed);
  };
  const grow = async (grown: ProblemSet) => {
    await checkSetSize(grown);
    // The lecturer may have edited the title during the check.
    const { title } = latestSet.current;
    change(title === set.title ? grown : { ...grown, title });
  };
  const add = async () => {
    if (question === undefined) return;
    const at = editedAt === -1 ? set.queries.length : editedAt;
    await grow({ ...set, queries: set.queries.toSpliced(at, 1, query) });
    setEdited(NOT_EDITED);
    showNotice(`This question is now problem ${at + 1} of your set.`);
  };
  const edit = (at: number) => {
    const chosen = set.queries[at]!;
    setEdited({ at, query: chosen });
    setForm(formOf(chosen));
    card.current?.querySelector("select")?.focus();
  };
  return (
    <div className="composer">
      <section ref={card} className="card" aria-label="Write a question">
        <h2>Write a question</h2>
        <QuestionFields form={form} onChange={setForm} />
        <p role="status" className="form-problem">
          {problem}
        </p>
        <p className="action-row">
          <Button
            className="primary"
            aria-disabled={question === undefined}
            // The second click of a double click would add the question again.
            onClick={({ detail }) => detail < 2 && void add().catch(showError)}
          >
            {editedAt === -1 ? "Add to the set" : `Save problem ${editedAt + 1}`}
          </Button>
          {editedAt === -1 ? null : <Button onClick={() => setEdited(NOT_EDITED)}>Cancel</Button>}
          {question && (
            <a href={linkTo(query)} target="_blank" rel="noreferrer">
              Link to this question alone
            </a>
          )}
        </p>
      </section>
      <section className="preview" aria-label="Preview">
        <p className="position">Preview, with the computed answer</p>
        {question ? (
          <Preview question={question} />
        ) : (
          <p className="muted">The preview appears once the question is valid.</p>
        )}
      </section>
      <SetEditor set={set} onChange={change} onGrow={grow} onEdit={edit} />
    </div>
  );
}
