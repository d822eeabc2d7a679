/** Tests how pasted rows are read, and how their grades are written as CSV. */
import { expect, test } from "vitest";
import { compress } from "../sources/simulation-url.ts";
import { formatGradesCsv, gradeHandIn } from "./hand-ins.ts";
import { readPastedRows } from "./pasted-rows.ts";

const query = "set=a-_1&answers=b2-";
const link = `https://example.org/raft/?${query}`;
const readHandIns = (text: string) => readPastedRows(text).handIns;

test.each([
  [`Ann,<p><a href="${link.replace("&", "&amp;")}">${link}</a>&nbsp;</p>`, "Ann"],
  [`Ann;${link.replace("&", "&amp;amp;")}`, "Ann"],
  [`Ann\thttps://example.org/?url=${encodeURIComponent(encodeURIComponent(link))}&data=05`, "Ann"],
  [`Ann\t${link}<${link}>`, "Ann"],
  [`${link}\tAnn\t\t`, "Ann"],
  [`Week 3\nName\tLink\r\n\t\r\nLee\tAnn\t${link}`, "Lee, Ann"],
  [`"Lee; ""Ann""","${link}"`, 'Lee; "Ann"'],
  [`Lee, Ann;${link}`, "Lee, Ann"],
  [`"Ann\nLee"\t"${link}\n"`, "Ann Lee"],
  [`"Ann\t${link}`, '"Ann'],
])("the row %j has the text %j, and does not affect the next row", (row, context) => {
  expect(readHandIns(`${row}\r\n"Bo"\t${link}\n`)).toMatchObject([
    { context, query },
    { context: "Bo", query },
  ]);
});

test.each([
  [link, ""],
  [`https://example.org/v3/__${link}__`, ""],
  [`Ann Lee: <${link}>`, "Ann Lee"],
  [`Chloé 王 (${link})`, "Chloé 王"],
  [`[Ann](${link})`, "Ann"],
  [`Ann <${link}>.`, "Ann"],
  [`Lee, Ann ${link}.`, "Lee, Ann"],
  [`Ann, ${link}`, "Ann"],
])("in a list, the line %j has the name %j only if the lecturer chooses so", (line, name) => {
  expect(readHandIns(line)).toMatchObject([{ name: "", query }]);
  expect(readPastedRows(line, { nameColumns: [0] }).handIns).toMatchObject([{ name, query }]);
});

test.each([`Hello, ${link}`, `Hi, here is my link: ${link}`])(
  "mails that start with %j have no labels and no columns",
  (first) => {
    const handIn = { name: "", context: "", query, cells: [] };
    expect(readPastedRows(`${first}\n\nThanks,\nAnn\n\nHello, ${link}`)).toMatchObject({
      handIns: [handIn, handIn],
      columns: ["text beside the link"],
      ignored: ["Thanks,", "Ann"],
    });
  },
);

test.each(["|---|---|", "| :-- | :-: |"])("a Markdown table's line %j is no student", (rule) => {
  const rows = readHandIns(`| Name | Link |\n${rule}\n| Ann | ${link} |`);
  expect(rows).toMatchObject([{ name: "Ann", query }]);
});

test("in a table, a student without a link keeps a row, and each distinct link of a line gets one", () => {
  const rows = readHandIns(`Ann\t\nBo\thttps://example.org/ra\nCy\t${link} ${link}c`);
  expect(rows.map((row) => row.query)).toEqual(["", "", query, `${query}c`]);
});

test.each([
  ["Timestamp,Email Address,Name,Comment,Link", "2027/01/04,a@example.org,Ann Lee,late", "Ann Lee"],
  ["Username,First name,Surname,Link", "al7,Ann,Lee", "Ann, Lee"],
  ["Timestamp,Name,Name [Score],Team name,Link", "2027/01/04,Ann Lee,-- / 0,Red", "Ann Lee"],
  ["Timestamp,Email Address,Score,Link", "2027/01/04,a@example.org,0 / 5", ""],
  ["", "04.01.2027 09:00,a@example.org,Ann Lee", ""],
])("under the header %j, the row %j has the name %j", (header, cells, name) => {
  expect(readHandIns(`${header}\n${cells},${link}`)).toMatchObject([{ name, query }]);
});

test("the lecturer can choose the column with the names", () => {
  const { handIns } = readPastedRows(`7\tAnn\t${link}`, { nameColumns: [1] });
  expect(handIns).toMatchObject([{ name: "Ann" }]);
});

const wrap = (text: string, separator: string) => text.replaceAll(/.{75}(?=.)/g, `$&${separator}`);

test.each<[string, (mail: string) => string]>([
  ["plain", (mail) => mail],
  ["wrapped", (mail) => wrap(mail, "\r\n")],
  ["quoted", (mail) => wrap(mail, "\n").replaceAll(/^/gm, " > > ")],
  ["indented", (mail) => wrap(mail, "\n").replaceAll(/^/gm, "    ")],
  ["tab-indented", (mail) => wrap(mail, "\n").replaceAll(/^/gm, "\t")],
  ["quoted-printable", (mail) => wrap(mail.replaceAll("=", "=3D"), "=\r\n")],
  [
    "indented quoted-printable",
    (mail) => wrap(mail.replaceAll("=", "=3D"), "=\n").replaceAll(/^/gm, "    "),
  ],
])("%s mails get the names in their links, wherever a link ends", async (_, format) => {
  const pack = (value: object) => compress(JSON.stringify(value));
  const set = await pack({ title: "", queries: ["question=next-leader&logs=1.2_1_1"] });
  const answers = await pack({ name: "Ann", answers: [null] });
  const mails = Array.from({ length: 75 }, (_, length) => {
    const address = `https://example.org/${"x".repeat(length)}?set=${set}&answers=${answers}`;
    return format(`Hi, my name is below, with the link:\n${address}\nThanks,\nA. Lee`);
  });
  const { handIns, header } = readPastedRows(mails.join("\n\n"));
  const simulation = { referee: () => Promise.reject(new Error("no exercise is graded")) };
  const sets = new Map();
  const rows = await Promise.all(handIns.map((row) => gradeHandIn(row, simulation, sets)));
  expect(header).toEqual([]);
  expect(rows).toMatchObject(
    mails.map(() => ({ name: "Ann", query: `set=${set}&answers=${answers}` })),
  );
});

test("the lines around a link are reported as ignored", () => {
  expect(readPastedRows(`Hi, here it is:\n${link}\n\nAnn`)).toMatchObject({
    handIns: [{ name: "", query }],
    ignored: ["Hi, here it is:", "Ann"],
  });
});

test.each([
  ["Zoë", "Zoë"],
  ['Lee, "Ann"', '"Lee, ""Ann"""'],
  ["=1+1", "'=1+1"],
  ["\t@A1", "' @A1"],
  ["007", "'007"],
  ["Ann;-A1", "Ann;'-A1"],
])("the name %j is the CSV cell %j", (name, cell) => {
  const row = { name, context: "", linkName: name, query, cells: [], setCode: "123456", error: "" };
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
    expect(readPastedRows(text, { headerLine: first })).toMatchObject({
      header: cells,
      handIns: [bo],
    });
    expect(readPastedRows(text, { headerLine: "" })).toMatchObject({
      header: [],
      handIns: [{ cells }, bo],
    });
  },
);

test("a skipped title is reported, and a choice from an earlier text is ignored", () => {
  expect(
    readPastedRows(`Week 3\nName,Link\nBo,${link}`, { headerLine: "Student,URL" }),
  ).toMatchObject({
    headerLine: "Name,Link",
    ignored: ["Week 3"],
  });
});
