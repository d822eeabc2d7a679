/** Tests the UTF-8 conversions against those of the platform. */
import { expect, test } from "vitest";
import { bytesOf, decodedText } from "./text.ts";

test.each(["", "a", "ab"])(
  "long text with characters of every length round-trips after %j",
  (start) => {
    const text = start + "aé€😀\u{10ffff}".repeat(3000);
    const bytes = new TextEncoder().encode(text);
    expect(Buffer.compare(bytesOf(text), bytes)).toBe(0);
    expect(decodedText(bytes) === text).toBe(true);
  },
);

test("a lone surrogate and an invalid byte become U+FFFD", () => {
  expect(decodedText(bytesOf("a\ud83db\ude00"))).toBe("a\ufffdb\ufffd");
  expect(decodedText(Uint8Array.of(0x61, 0xff, 0x62))).toBe("a\ufffdb");
});

test("a long text is converted like a short one, including byte order marks and invalid input", () => {
  const padding = "x".repeat(5000);
  const padded = (bytes: Iterable<number>) => Uint8Array.of(...bytes, ...bytesOf(padding));
  const text = "\ufeffé\ud83d😀";
  expect(bytesOf(text + padding)).toEqual(padded(bytesOf(text)));
  for (const bytes of [bytesOf(text), Uint8Array.of(0xe2, 0x82)])
    expect(decodedText(padded(bytes))).toBe(decodedText(bytes) + padding);
});
