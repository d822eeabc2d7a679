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
