/** Tests the HTML report of a history. */
import { expect, test } from "vitest";
import type { Operation } from "../history.ts";
import { checkLinearizable } from "../check.ts";
import { get, okOperation, put } from "../testing/operations.ts";
import { historyPage } from "./report.ts";

const stale = [
  okOperation(1, 10, 20, put("1")),
  okOperation(2, 30, 40, put("2")),
  okOperation(3, 50, 60, get("1")),
  okOperation(4, 50, 60, get("2")),
];

interface ReportData {
  readonly bars: readonly {
    from: number;
    window?: true;
    impossible?: true;
    at?: number;
    lane?: number;
  }[];
  readonly lanes: readonly number[];
  readonly faults: readonly object[];
}

function page(history: readonly Operation[], faults = [{ label: "cut", from: 1, to: null }]) {
  const result = checkLinearizable(history, { thorough: true });
  const html = historyPage({ title: "a < b", history, result, faults, lines: [1, 2, 4, 5] });
  const data = /<script type="application\/json" id="data">(.*?)<\/script>/s.exec(html)?.[1] ?? "";
  return { html, data: JSON.parse(data) as ReportData };
}

test("the report marks the counterexample and its first impossible operation, and gives the reason", () => {
  const { html, data } = page(stale);
  expect(data.bars.map(({ window = false }) => window)).toEqual([true, true, true, false]);
  expect(data.bars.map(({ impossible = false }) => impossible)).toEqual([
    false,
    false,
    true,
    false,
  ]);
  expect(html).toContain("<h1>Not linearizable</h1>");
  expect(html).toContain("x = &quot;1&quot; was read after it had been overwritten.");
  expect(html).toContain(">4</button>");
  expect(data.faults).toEqual([{ label: "cut", from: 1, to: null }]);
});

test("the report states whether the counterexample is minimal", () => {
  expect(page(stale).html).toContain("This set is minimal: no operation can be removed.");
  const result = { ...checkLinearizable(stale), isSmallest: false };
  const html = historyPage({ title: "", history: stale, result });
  expect(html).toContain("Minimization stopped early, so a smaller set may exist.");
});

test("the report puts overlapping operations of one client in separate lanes", () => {
  const { data } = page([
    okOperation(1, 10, 30, put("1")),
    okOperation(1, 20, 40, get("1")),
    okOperation(2, 10, 20, put("1")),
  ]);
  expect(data.bars.map(({ lane = 0 }) => lane)).toEqual([0, 1, 0]);
  expect(data.lanes).toEqual([2, 1]);
});

test("the report shows the linearization points of a linearizable history", () => {
  const { html, data } = page([stale[0]!, stale[1]!, stale[3]!]);
  expect(html).toContain("<h1>Linearizable</h1>");
  expect(data.bars.map(({ at }) => at)).toEqual([10, 30, 50]);
});

test("the report escapes HTML in values and in the title", () => {
  const evil = '</script><img src=x onerror="alert(1)">';
  const { html } = page([okOperation(1, 1, 2, put(evil)), okOperation(2, 3, 4, get(`${evil}!`))]);
  expect(html).not.toContain("<img");
  expect(html).toContain("a &lt; b");
});

test("the report isolates right-to-left keys and escapes control characters", () => {
  const action = { kind: "put", key: "שלום", value: "a\u202eb\u0007" } as const;
  const { html, data } = page([okOperation(1, 10, 20, action)]);
  expect(data.bars[0]).toMatchObject({ text: 'put \u2068שלום\u2069 = "a\\u{202e}b\\u0007"' });
  expect(html).not.toContain("\u202e");
});

test("the report loads no external resources", () => {
  const { html } = page(stale);
  expect(html).toContain("default-src 'none'");
  expect(html).not.toMatch(/https?:|<link|@import|url\(/);
});

test("an empty history produces a report", () => {
  expect(page([], []).html).toContain("0 operations of 0 clients on 0 keys");
});

test("the report shows the client library's outcome `failed` as `fail`", () => {
  const render = (outcome: "fail" | "failed"): string => {
    const history = [...stale, { ...okOperation(5, 10, 20, put("3")), outcome }];
    return historyPage({ title: "", history, result: checkLinearizable(history) });
  };
  expect(render("failed")).toBe(render("fail"));
});
