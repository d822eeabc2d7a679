/** Tests how pasted rows are read, and how their grades are written as CSV. */
import { expect, test } from "vitest";
import { formatGradesCsv, readHandIns } from "./hand-ins.ts";

const query = "set=a-_1&answers=b2-";
const link = `https://example.org/raft/?${query}`;

test.each([
  [link, ""],
  [`Ann Lee: <${link}>`, "Ann Lee"],
  [`Lee, Ann ${link}.`, "Lee, Ann"],
  [`${link}\tAnn\t\t`, "Ann"],
  [`Week 3\nName\tLink\r\n\t\r\nLee\tAnn\t${link}`, "Lee, Ann"],
  [`"Lee; ""Ann""","${link}"`, 'Lee; "Ann"'],
  [`Lee, Ann;${link}`, "Lee, Ann"],
  [`"Ann\nLee"\t"${link}\n"`, "Ann Lee"],
  [`"Ann\t${link}`, '"Ann'],
])("the row %j has the name %j, and does not affect the next row", (row, name) => {
  expect(readHandIns(`${row}\r\n"Bo"\t${link}\n`)).toEqual([
    { name, query },
    { name: "Bo", query },
  ]);
});

test("a student without a link keeps a row, and each link of a line gets one", () => {
  const rows = readHandIns(`Ann\t\nhttps://example.org/ra\n${link} ${link}`);
  expect(rows.map((row) => row.query)).toEqual(["", "", query, query]);
});

test.each([
  ["Zoë", "Zoë"],
  ['Lee, "Ann"', '"Lee, ""Ann"""'],
  ["=1+1", "'=1+1"],
  ["\t@A1", "' @A1"],
  ["007", "'007"],
  ["Ann;-A1", "Ann;'-A1"],
])("the name %j is the CSV cell %j", (name, cell) => {
  const row = { name, linkName: name, query, setCode: "123456", error: "" };
  const csv = formatGradesCsv([{ ...row, grades: [true, false, null] }]);
  expect(csv.split("\n")[1]).toBe(`${cell},1,3,1,0,,123456,${cell},`);
});
