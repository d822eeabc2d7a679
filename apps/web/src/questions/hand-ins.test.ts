/** Tests how pasted rows are read, and how their grades are written as CSV. */
import { expect, test } from "vitest";
import { formatGradesCsv } from "./hand-ins.ts";
import { readPastedRows } from "./pasted-rows.ts";

const query = "set=a-_1&answers=b2-";
const link = `https://example.org/raft/?${query}`;
const readHandIns = (text: string) => readPastedRows(text).handIns;

test.each([
  [link, ""],
  [`Ann,<p><a href="${link.replace("&", "&amp;")}">${link}</a>&nbsp;</p>`, "Ann"],
  [`Ann;${link.replace("&", "&amp;amp;")}`, "Ann"],
  [`Ann\thttps://example.org/?url=${encodeURIComponent(encodeURIComponent(link))}&data=05`, "Ann"],
  [`https://example.org/v3/__${link}__`, ""],
  [`Ann\t${link}<${link}>`, "Ann"],
  [`Ann Lee: <${link}>`, "Ann Lee"],
  [`Chloé 王 (${link})`, "Chloé 王"],
  [`[Ann](${link})`, "Ann"],
  [`Ann <${link}>.`, "Ann"],
  [`Lee, Ann ${link}.`, "Lee, Ann"],
  [`${link}\tAnn\t\t`, "Ann"],
  [`Week 3\nName\tLink\r\n\t\r\nLee\tAnn\t${link}`, "Lee, Ann"],
  [`"Lee; ""Ann""","${link}"`, 'Lee; "Ann"'],
  [`Lee, Ann;${link}`, "Lee, Ann"],
  [`"Ann\nLee"\t"${link}\n"`, "Ann Lee"],
  [`"Ann\t${link}`, '"Ann'],
])("the row %j has the name %j, and does not affect the next row", (row, name) => {
  expect(readHandIns(`${row}\r\n"Bo"\t${link}\n`)).toMatchObject([
    { name, query },
    { name: "Bo", query },
  ]);
});

test("a student without a link keeps a row, and each distinct link of a line gets one", () => {
  const rows = readHandIns(`Ann\t\nhttps://example.org/ra\n${link} ${link}c`);
  expect(rows.map((row) => row.query)).toEqual(["", "", query, `${query}c`]);
});

const namesAndQueries = (text: string) => readHandIns(text).map((row) => [row.name, row.query]);
const [ann, bo] = [
  ["Ann Lee", query],
  ["Bo", `${query}c`],
];

test.each([
  [`Ann Lee\n${link}\nBo:\n\n${link}c`, [ann, bo]],
  [`${link}\nAnn Lee\n\n${link}c\nBo`, [ann, bo]],
  [`Ann Lee\n${link}\nCy\nBo\n${link}c`, [ann, ["Cy", ""], bo]],
  [`> Ann Lee\n> ${link}\nBo\t${link}c`, [ann, bo]],
  [
    `Cy\n${link}\n${link}c`,
    [
      ["Cy", ""],
      ["", query],
      ["", `${query}c`],
    ],
  ],
])("a link on its own line gets the name beside it in %j", (text, rows) => {
  expect(namesAndQueries(text)).toEqual(rows);
});

test.each([
  [
    "Timestamp,Email Address,Name,Comment,Your link\n",
    "2027/01/04 9:00:00,a@example.org,Ann Lee,late",
  ],
  ["Username\tFirst name\tSurname\tLink\n", "al7\tAnn Lee\t"],
  ["", "04.01.2027 09:00,a@example.org,Ann Lee"],
])("the name in a form's export omits the other columns: %j", (header, cells) => {
  const delimiter = cells.includes("\t") ? "\t" : ",";
  expect(namesAndQueries(`${header}${cells}${delimiter}${link}`)).toEqual([ann]);
});

test.each([" ", "\n"])("wrapped links of every length stay whole after a name and %j", (gap) => {
  const students = Array.from({ length: 160 }, (_, at) => [
    at % 2 === 0 ? "Ann Lee" : "Bo",
    `set=${"x-".repeat(30)}&answers=${"7y_".repeat(80).slice(0, 80 + at)}`,
  ]);
  const text = students
    .map(([name, each]) => `${name}${gap}https://example.org/?${each}`)
    .join("\n");
  const wrapped = text.replaceAll(/.{76}(?=.)/g, "$&\r\n");
  expect(namesAndQueries(wrapped)).toEqual(students);
  expect(namesAndQueries(wrapped.replaceAll(/^(?=.)/gm, "> "))).toEqual(students);
  expect(namesAndQueries(text)).toEqual(students);
});

test.each([
  ["Zoë", "Zoë"],
  ['Lee, "Ann"', '"Lee, ""Ann"""'],
  ["=1+1", "'=1+1"],
  ["\t@A1", "' @A1"],
  ["007", "'007"],
  ["Ann;-A1", "Ann;'-A1"],
])("the name %j is the CSV cell %j", (name, cell) => {
  const row = { name, linkName: name, query, cells: [], setCode: "123456", error: "" };
  const csv = formatGradesCsv([{ ...row, grades: [true, false, null] }], []);
  expect(csv.split("\n")[1]).toBe(`${cell},1,3,1,0,,123456,${cell},`);
});

test.each([
  ["Last name,Status,Response 1", "Lee,late; excused", true],
  ["Matrikelnummer;Abgabe", "20261234", true],
  ["name,id,4711: Paste your link", "Ann,7", true],
  ["Student,Answer", "Ann", true],
  ["Bo Link,", "Ann", false],
  ["Bo,student,no link", "Ann,student", false],
  ["Bo,email follows", "Ann", false],
  ["bo@name.org,absent", "ann@example.org", false],
  ["Bo,,absent", "Ann,20261234", false],
])("%j above the student %j is a header: %s", (first, student, isHeader) => {
  const delimiter = first.includes(";") ? ";" : ",";
  const { header, handIns } = readPastedRows(`${first}\n${student}${delimiter}${link}`);
  const rows = [first.split(delimiter), [...student.split(delimiter), link]];
  expect([header, ...handIns.map(({ cells }) => cells)]).toEqual(isHeader ? rows : [[], ...rows]);
});

test("the pasted columns follow the grades, with numbers unchanged and formulas as text", () => {
  const { header, handIns } = readPastedRows(`ID\tName\t=A1\n007\t=1+1\t${link}\tlate\n008`);
  const result = { name: "", linkName: "", setCode: "", grades: [], error: "" };
  expect(
    formatGradesCsv(
      handIns.map((row) => ({ ...row, ...result })),
      header,
    )
      .trim()
      .split("\n"),
  ).toEqual([
    "Name,Correct,Out of,Set code,Name in link,Error,ID,Name (column 2),'=A1,Column 4",
    `,0,0,,,,007,'=1+1,${link},late`,
    ",0,0,,,,008,,,",
  ]);
});

test.each(["A,n/a,missing", "Name,CS101 link", "Student,Link,2026"])(
  "the lecturer decides whether %j is the header or a student",
  (first) => {
    const text = `${first}\nBo,20261234,${link}`;
    const [cells, bo] = [first.split(","), { query }];
    expect(readPastedRows(text).headerChoices).toEqual([first]);
    expect(readPastedRows(text, first)).toMatchObject({ header: cells, handIns: [bo] });
    expect(readPastedRows(text, "")).toMatchObject({ header: [], handIns: [{ cells }, bo] });
  },
);

test("a skipped title is reported, and a choice from an earlier text is ignored", () => {
  expect(readPastedRows(`Week 3\nName,Link\nBo,${link}`, "Student,URL")).toMatchObject({
    headerLine: "Name,Link",
    titles: ["Week 3"],
  });
});
