/** Tests the escaping and bidi isolation of user-supplied text. */
import { expect, test } from "vitest";
import { sanitizeForDisplay, escapeControlCharacters } from "./index.ts";

test("terminal controls, invisible characters and direction overrides are escaped", () => {
  expect(sanitizeForDisplay("a\u001b[2Jb\u0007\u009b\r\n")).toBe("a\\u{1b}[2Jb\\u{7}\\u{9b}\\r\\n");
  expect(sanitizeForDisplay("user\u202etxt.exe\u2066\u200b")).toBe(
    "user\\u{202e}txt.exe\\u{2066}\\u{200b}",
  );
  expect(sanitizeForDisplay("\ud800 \uffff")).toBe("\\u{d800} \\u{ffff}");
  expect(sanitizeForDisplay("one\n\ttwo", "\n\t")).toBe("one\n\ttwo");
});

test("sanitizing leaves ordinary text and emoji unchanged", () => {
  for (const text of ["fruit = pear", "Zürich → 東京", "👩‍👩‍👧 😀"]) {
    expect(sanitizeForDisplay(text)).toBe(text);
  }
});

test("each span of right-to-left text is wrapped in bidi isolates exactly once", () => {
  expect(sanitizeForDisplay("put שלום = 123")).toBe("put \u2068שלום\u2069 = 123");
  expect(sanitizeForDisplay("שלום עולם=مرحبا")).toBe("\u2068שלום עולם\u2069=\u2068مرحبا\u2069");
  expect(sanitizeForDisplay("می‌خواهم")).toBe("\u2068می‌خواهم\u2069");
  expect(sanitizeForDisplay(sanitizeForDisplay("put שלום = 123"))).toBe(
    sanitizeForDisplay("put שלום = 123"),
  );
  expect(escapeControlCharacters("put שלום = 123\u202e")).toBe("put שלום = 123\\u{202e}");
  expect(escapeControlCharacters(sanitizeForDisplay("put שלום = 123"))).toBe(
    sanitizeForDisplay("put שלום = 123"),
  );
  // Bidi isolate characters that the user put around left-to-right text are escaped.
  expect(sanitizeForDisplay("\u2068x\u2069")).toBe("\\u{2068}x\\u{2069}");
});
