/** The page on which a lecturer grades the hand-in links of a whole class. */
import { textOfFile } from "@raftarium/bytes/file-text";
import { useEffect, useMemo, useRef, useState } from "react";
import { readSessionStorage, writeSessionStorage } from "../base/browser-storage.ts";
import { Field } from "../challenges/fields.tsx";
import { downloadFile } from "../share/save.ts";
import { useServices } from "../state/hooks.ts";
import { showError } from "../state/ui.ts";
import { Button, TextButton } from "../ui/button.tsx";
import {
  formatGradesCsv,
  formatPlace,
  gradeHandIn,
  mergeRepetitions,
  problemPositionsOf,
  type GradedHandIn,
  type GradeRow,
} from "./hand-ins.ts";
import {
  readTable,
  readText,
  type PastedLinks,
  type PastedTable,
  type Place,
  type TableChoices,
} from "./pasted-links.ts";
import { linkTo, type SetWithItems } from "../challenges/problem-sets.ts";

/** The page decodes the links of a batch while the worker replays the previous batch. */
const BATCH_SIZE = 10;
const LABEL_LENGTH_MAX = 40;
const NO_CHOICES: TableChoices = { headerRow: -1, linkColumn: -1, nameColumns: [-1, -1] };
const NO_INPUT = { text: "", delimiter: "", choices: NO_CHOICES };
const INPUT_KEY = "raftarium.grade";
const FORMATS = [
  ["", "Any text, such as mails or a list"],
  ["\t", "Table pasted from a spreadsheet"],
  [",", "Table as CSV with commas"],
  [";", "Table as CSV with semicolons"],
] as const;

interface ShowsLines {
  /** Selects a line of the pasted text. */
  readonly onShow: (number: number) => void;
}

function PlaceLink({ place, onShow }: ShowsLines & { readonly place: Place }) {
  if (place.kind === "row") return formatPlace(place);
  return <TextButton onClick={() => onShow(place.number)}>{formatPlace(place)}</TextButton>;
}

function Mark({ grade }: { readonly grade: boolean | null }) {
  const [label, symbol] =
    grade === null ? ["Not answered", "–"] : grade ? ["Correct", "✓"] : ["Not correct", "✕"];
  return (
    <span role="img" aria-label={label} title={label}>
      {symbol}
    </span>
  );
}

function GradeTable({ rows, onShow }: ShowsLines & { readonly rows: readonly GradeRow[] }) {
  const positions = problemPositionsOf(rows);
  return (
    <div className="grades" role="group" aria-label="Grades" tabIndex={0}>
      <table>
        <thead>
          <tr>
            {[
              "Name",
              "Score",
              ...positions.map((at) => at + 1),
              "Set code or challenge",
              "Found in",
            ].map((title) => (
              <th key={title} scope="col">
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(
            ({ name, place, places, repetition, linkName, query, grades, setCode, error }, row) => (
              <tr key={row}>
                <th scope="row">
                  {name || "No name"}
                  {name === "" ||
                  (place.kind === "row" ? places.length > 1 : place.text !== name) ? (
                    <p className="explanation">
                      {[...new Set(places.map(({ text }) => text))].join(" / ")}
                    </p>
                  ) : null}
                  {name.includes(linkName) ? null : (
                    <p className="explanation">Name in link: {linkName}</p>
                  )}
                  {repetition === "" ? null : (
                    <p className="explanation">
                      <b>{repetition}</b>
                    </p>
                  )}
                </th>
                {error === "" ? (
                  <>
                    <td>
                      <a href={linkTo(query)} target="_blank" rel="noreferrer">
                        {grades.filter(Boolean).length} of {grades.length}
                      </a>
                    </td>
                    {positions.map((at) => (
                      <td key={at}>
                        {grades[at] === undefined ? null : <Mark grade={grades[at]} />}
                      </td>
                    ))}
                    <td>{setCode}</td>
                  </>
                ) : (
                  <td colSpan={positions.length + 2}>{error}</td>
                )}
                <td>
                  {places.map((each) => (
                    <div key={each.number}>
                      <PlaceLink place={each} onShow={onShow} />
                    </div>
                  ))}
                </td>
              </tr>
            ),
          )}
        </tbody>
      </table>
    </div>
  );
}

function summaryOf(rows: readonly GradeRow[]): string {
  const graded = rows.filter(({ error }) => error === "");
  const { size } = new Set(graded.map(({ setCode }) => setCode));
  const warning =
    size > 1 ? ` They answer ${size} different sets or challenges, so compare that column.` : "";
  const { length } = rows.filter(({ repetition }) => repetition !== "");
  const repeated = length > 0 ? ` ${length} rows share a link or a name with another.` : "";
  return `${graded.length} of ${rows.length} graded.${warning}${repeated}`;
}

interface PositionProps {
  readonly label: string;
  /** The text of the option that selects no position. */
  readonly none: string;
  readonly kind: "Row" | "Column";
  readonly texts: readonly string[];
  readonly value: number;
  readonly onChoose: (position: number) => void;
}

function PositionChoice({ label, none, kind, texts, value, onChoose }: PositionProps) {
  return (
    <Field label={label}>
      <select value={value} onChange={({ target }) => onChoose(Number(target.value))}>
        <option value={-1}>{none}</option>
        {texts.map((text, at) => (
          <option
            key={at}
            value={at}
          >{`${kind} ${at + 1} (${text.slice(0, LABEL_LENGTH_MAX) || "empty"})`}</option>
        ))}
      </select>
    </Field>
  );
}

interface TableProps extends PastedTable, TableChoices {
  readonly onChoose: (change: Partial<TableChoices>) => void;
}

function TableFields({ columns, nameColumns, ambiguousRows, onChoose, ...table }: TableProps) {
  const column = { kind: "Column", texts: columns } as const;
  if (table.malformedRow !== null) {
    return (
      <p role="alert">
        Expected a cell that starts with a quote to end with one, but found a stray quote in row{" "}
        {table.malformedRow}. Delete that quote, or export the table as CSV.
      </p>
    );
  }
  return (
    <>
      {columns.length === 1 ? (
        <p role="alert">Expected several columns, but found one. Check the format.</p>
      ) : null}
      {ambiguousRows.length === 0 ? null : (
        <p role="alert">
          A quoted cell has several lines and a separator in row {ambiguousRows.join(", row ")}.
          Check that its quotes do not enclose another student’s row.
        </p>
      )}
      <PositionChoice
        label="Header row"
        none="None"
        kind="Row"
        texts={table.headerChoices}
        value={table.headerRow}
        onChoose={(at) => onChoose({ headerRow: at })}
      />
      <PositionChoice
        label="Links"
        none="In any column"
        {...column}
        value={table.linkColumn}
        onChoose={(at) => onChoose({ linkColumn: at })}
      />
      {nameColumns.map((value, part) => (
        <PositionChoice
          key={part}
          label={part === 0 ? "Names" : "Second part of each name"}
          none={part === 0 ? "From the links" : "None"}
          {...column}
          value={value}
          onChoose={(at) => onChoose({ nameColumns: nameColumns.with(part, at) })}
        />
      ))}
    </>
  );
}

function Grades({ header, handIns, ignored, onShow }: PastedLinks & ShowsLines) {
  const { simulation } = useServices();
  const [finished, setFinished] = useState<readonly GradedHandIn[]>([]);
  useEffect(() => {
    let isCurrent = true;
    void (async () => {
      const graded: GradedHandIn[] = [];
      const sets = new Map<string, Promise<SetWithItems>>();
      const gradeBatch = (at: number) =>
        Promise.all(
          handIns.slice(at, at + BATCH_SIZE).map((row) => gradeHandIn(row, simulation!, sets)),
        );
      let next = gradeBatch(0);
      for (let at = 0; at < handIns.length; at += BATCH_SIZE) {
        const batch = next;
        next = gradeBatch(at + BATCH_SIZE);
        graded.push(...(await batch));
        if (!isCurrent) return;
        setFinished([...graded]);
      }
    })();
    return () => {
      isCurrent = false;
    };
  }, [handIns, simulation]);
  const isDone = finished.length > 0 && finished.length === handIns.length;
  const rows = isDone ? mergeRepetitions(finished) : [];
  const progress =
    handIns.length === 0
      ? "There is no link with answers yet."
      : `Grading ${finished.length + 1} of ${handIns.length}…`;
  return (
    <>
      <div className="action-row">
        <Button
          className="primary"
          aria-disabled={!isDone}
          onClick={() =>
            isDone && downloadFile([formatGradesCsv(rows, header)], "text/csv", "grades.csv")
          }
        >
          Download CSV
        </Button>
        <p role="status">{isDone ? summaryOf(rows) : progress}</p>
      </div>
      {ignored.length === 0 ? null : (
        <details className="ignored-links">
          <summary>
            {ignored.length === 1
              ? "1 link without answers was"
              : `${ignored.length} links without answers were`}{" "}
            ignored
          </summary>
          {ignored.map((place, at) => (
            <p key={at}>
              <PlaceLink place={place} onShow={onShow} /> {place.text}
            </p>
          ))}
        </details>
      )}
      {isDone ? <GradeTable rows={rows} onShow={onShow} /> : null}
    </>
  );
}

/** Returns what was entered in this tab before a reload or a visit to another page. */
function loadInput(): typeof NO_INPUT {
  const saved = readSessionStorage(INPUT_KEY);
  return saved ? (JSON.parse(saved) as typeof NO_INPUT) : NO_INPUT;
}

export function GradePage() {
  const field = useRef<HTMLTextAreaElement>(null);
  const [saved] = useState(loadInput);
  const [text, setText] = useState(saved.text);
  const [delimiter, setDelimiter] = useState(saved.delimiter);
  const [choices, setChoices] = useState(saved.choices);
  useEffect(() => {
    // A text that does not fit must not leave an earlier one behind.
    if (!writeSessionStorage(INPUT_KEY, JSON.stringify({ text, delimiter, choices })))
      writeSessionStorage(INPUT_KEY, "");
  }, [text, delimiter, choices]);
  const table = useMemo(
    () => (delimiter === "" ? null : readTable(text, delimiter, choices)),
    [text, delimiter, choices],
  );
  const pasted = useMemo(() => table ?? readText(text), [table, text]);
  const replace = (next: string) => {
    // The choices were made for a table that began with this line.
    if (next.split(/[\r\n]/, 1)[0] !== text.split(/[\r\n]/, 1)[0]) setChoices(NO_CHOICES);
    setText(next);
  };
  const open = async (file: File) => replace(textOfFile(new Uint8Array(await file.arrayBuffer())));
  const refuse = (error: unknown) => {
    // The previous grades would pass for those of the refused file.
    replace("");
    showError(error);
  };
  const showLine = (number: number) => {
    const element = field.current!;
    const lines = element.value.split("\n");
    const end = lines.slice(0, number).join("\n").length;
    element.setSelectionRange(end - lines[number - 1]!.length, end);
    element.focus();
    // The lines do not wrap, so all have the same height.
    const top = (element.scrollHeight * (number - 0.5)) / lines.length - element.clientHeight / 2;
    element.scrollTo(0, top);
  };
  return (
    <section className="grade-page" aria-label="Grade a class">
      <h2>Grade a class</h2>
      <div className="card">
        <Field
          label="Hand-in links"
          note="Paste mails, a list or a table with links to sets, challenges or exercises. They are graded in this browser."
        >
          <textarea
            ref={field}
            className="field"
            rows={10}
            spellCheck={false}
            value={text}
            onChange={({ target }) => replace(target.value)}
          />
        </Field>
        <label className="text-button">
          Open a CSV or text file
          <input
            type="file"
            className="visually-hidden"
            onChange={({ target }) => {
              for (const file of target.files ?? []) open(file).catch(refuse);
              target.value = "";
            }}
          />
        </label>
        <Field
          label="Format"
          note="In a table, you can choose the column of the names, and students without a link keep their rows."
        >
          <select
            value={delimiter}
            onChange={({ target }) => {
              setDelimiter(target.value);
              setChoices(NO_CHOICES);
            }}
          >
            {FORMATS.map(([value, title]) => (
              <option key={value} value={value}>
                {title}
              </option>
            ))}
          </select>
        </Field>
        {table === null ? null : (
          <TableFields
            {...table}
            {...choices}
            onChoose={(change) => setChoices({ ...choices, ...change })}
          />
        )}
      </div>
      <Grades key={JSON.stringify([delimiter, choices, text])} {...pasted} onShow={showLine} />
    </section>
  );
}
