/** The page on which a lecturer grades the hand-in links of a whole class. */
import { useEffect, useMemo, useState } from "react";
import { Field } from "../challenges/fields.tsx";
import { downloadFile } from "../share/save.ts";
import { useServices } from "../state/hooks.ts";
import { Button } from "../ui/button.tsx";
import { formatGradesCsv, gradeHandIn, problemPositionsOf, type GradedHandIn } from "./hand-ins.ts";
import { readPastedRows, type PastedRows, type TableChoices } from "./pasted-rows.ts";
import { linkTo, type SetWithItems } from "../challenges/problem-sets.ts";

/** The page decodes the links of a batch while the worker replays its first ones. */
const BATCH_SIZE = 10;

function Mark({ grade }: { readonly grade: boolean | null }) {
  const [label, symbol] =
    grade === null ? ["Not answered", "–"] : grade ? ["Correct", "✓"] : ["Not correct", "✕"];
  return (
    <span role="img" aria-label={label} title={label}>
      {symbol}
    </span>
  );
}

function GradeTable({ rows }: { readonly rows: readonly GradedHandIn[] }) {
  const positions = problemPositionsOf(rows);
  return (
    <div className="grades" role="group" aria-label="Grades" tabIndex={0}>
      <table>
        <thead>
          <tr>
            {["Name", "Score", ...positions.map((at) => at + 1), "Set code"].map((title) => (
              <th key={title} scope="col">
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(({ name, context, linkName, query, grades, setCode, error }, row) => (
            <tr key={row}>
              <th scope="row">
                {name || `Row ${row + 1}`}
                {name === "" ? <p className="explanation">{context}</p> : null}
                {name.includes(linkName) ? null : (
                  <p className="explanation">Name in link: {linkName}</p>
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
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function summaryOf(rows: readonly GradedHandIn[]): string {
  const graded = rows.filter(({ error }) => error === "");
  const { size } = new Set(graded.map(({ setCode }) => setCode));
  const warning = size > 1 ? ` They answer ${size} different sets, so compare the set codes.` : "";
  return `${graded.length} of ${rows.length} graded.${warning}`;
}

interface ChoiceProps extends PastedRows {
  readonly onChoose: (choices: TableChoices) => void;
}

function NameChoice({ columns, nameColumns, onChoose }: ChoiceProps) {
  const offered = columns.flatMap((title, at) => (title === "" ? [] : [[at]]));
  // Several titles may be known to hold a part of the name.
  if (nameColumns.length > 1) offered.unshift([...nameColumns]);
  const choose = (value: string) => onChoose({ nameColumns: JSON.parse(value) as number[] });
  return (
    <Field label="Names" note="A row without a name in this column gets the name in its link.">
      <select value={JSON.stringify(nameColumns)} onChange={({ target }) => choose(target.value)}>
        <option value="[]">From the links</option>
        {offered.map((positions) => (
          <option key={positions.join()} value={JSON.stringify(positions)}>
            {positions.map((at) => `Column ${at + 1} (${columns[at]})`).join(" and ")}
          </option>
        ))}
      </select>
    </Field>
  );
}

/** Shows the row that is not graded, because a student without a link can look like a header. */
function HeaderChoice({ headerLine, headerChoices, onChoose }: ChoiceProps) {
  const note =
    headerLine === ""
      ? "If a line has the titles of a table's columns, choose it."
      : "This row is not graded. If it is a student, choose “None”.";
  return (
    <Field label="Header row" note={note}>
      <select value={headerLine} onChange={({ target }) => onChoose({ headerLine: target.value })}>
        <option value="">None</option>
        {headerChoices.map((line) => (
          <option key={line} value={line}>
            {line.replaceAll("\t", ", ")}
          </option>
        ))}
      </select>
    </Field>
  );
}

function Grades({ header, handIns, ignored }: PastedRows) {
  const { simulation } = useServices();
  const [rows, setRows] = useState<readonly GradedHandIn[]>([]);
  useEffect(() => {
    let isCurrent = true;
    void (async () => {
      const graded: GradedHandIn[] = [];
      const sets = new Map<string, Promise<SetWithItems>>();
      for (let at = 0; at < handIns.length; at += BATCH_SIZE) {
        const batch = handIns.slice(at, at + BATCH_SIZE);
        graded.push(
          ...(await Promise.all(batch.map((row) => gradeHandIn(row, simulation!, sets)))),
        );
        if (!isCurrent) return;
        setRows([...graded]);
      }
    })();
    return () => {
      isCurrent = false;
    };
  }, [handIns, simulation]);
  const isDone = rows.length > 0 && rows.length === handIns.length;
  const progress = handIns.length === 0 ? "" : `Grading ${rows.length + 1} of ${handIns.length}…`;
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
        <details className="ignored-lines">
          <summary>
            {ignored.length === 1
              ? "1 line without a link was"
              : `${ignored.length} lines without a link were`}{" "}
            ignored
          </summary>
          <pre>{ignored.join("\n")}</pre>
        </details>
      )}
      {isDone ? <GradeTable rows={rows} /> : null}
    </>
  );
}

export function GradePage() {
  const [text, setText] = useState("");
  const [choices, setChoices] = useState<TableChoices>({});
  const pasted = useMemo(() => readPastedRows(text, choices), [text, choices]);
  return (
    <section className="grade-page" aria-label="Grade a class">
      <h2>Grade a class</h2>
      <div className="card">
        <Field
          label="Hand-in links"
          note="Paste a list of links, mails, or rows from a spreadsheet. They are graded in this browser."
        >
          <textarea
            className="field"
            rows={6}
            spellCheck={false}
            value={text}
            onChange={({ target }) => {
              setText(target.value);
              // The same column of another text need not hold names.
              setChoices(({ nameColumns: _, ...kept }) => kept);
            }}
          />
        </Field>
        {pasted.headerChoices.length === 0 ? null : (
          <HeaderChoice {...pasted} onChoose={setChoices} />
        )}
        {pasted.columns.some(Boolean) ? (
          <NameChoice {...pasted} onChoose={(names) => setChoices({ ...choices, ...names })} />
        ) : null}
      </div>
      <Grades key={JSON.stringify([choices, text])} {...pasted} />
    </section>
  );
}
