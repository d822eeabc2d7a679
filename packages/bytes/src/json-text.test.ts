/** Tests JSON error reporting and line iteration. */
import { expect, test } from "vitest";
import { linesOf, parseJson } from "./index.ts";

test.each([
  ['{\n  "a": [1, 2],\n}\n', "line 2: JSON does not allow a trailing comma; remove it"],
  ['{"a": 1},', "line 1: JSON does not allow a trailing comma; remove it"],
  ['{ // why\n"a": 1}', "line 1: JSON does not allow comments; remove the comment"],
  ['{\n“a”: "//, }"}', 'line 2: expected straight quotes ("), got “'],
  ['{"a": ",}", "b": [1,', "line 1: JSON does not allow a trailing comma; remove it"],
  ['{"a": ",}",\n"b": [1', "line 2: unexpected end of JSON: is the file truncated?"],
  ["Dear diary", "line 1: expected JSON, got Dear diary"],
])("parseJson rejects %j with the message: %s", (text, message) => {
  expect(() => parseJson(text)).toThrow(message);
});

test("linesOf yields the same lines as String.split", () => {
  for (const text of ["", "\n", "a", "a\n\nb", "a\nb\n"]) {
    expect([...linesOf(text)]).toEqual(text.split("\n"));
  }
});
