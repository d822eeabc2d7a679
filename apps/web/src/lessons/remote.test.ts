/** Tests for the key mapping of presentation remotes. */
import { describe, expect, test } from "vitest";
import { remoteActionOf } from "./remote.ts";

const NO_FOCUS = { capturesKeys: false, isKeyboardFocus: false };
const REMOTE_KEYS = [
  "PageDown",
  "PageUp",
  "Enter",
  " ",
  "Escape",
  "F5",
  ".",
  "ArrowRight",
  "ArrowLeft",
];

describe("presentation remote", () => {
  test("every key of a presentation remote either navigates the lesson or is ignored", () => {
    expect(REMOTE_KEYS.map((key) => remoteActionOf(key, NO_FOCUS))).toEqual([
      "next",
      "back",
      "next",
      "next",
      "stay",
      "stay",
      "stay",
      "next",
      "back",
    ]);
  });

  test("only PageUp and PageDown navigate the lesson while a text field has the focus", () => {
    const field = { capturesKeys: true, isKeyboardFocus: true };
    expect(REMOTE_KEYS.filter((key) => remoteActionOf(key, field) !== null)).toEqual([
      "PageDown",
      "PageUp",
    ]);
  });

  test("Enter and Space activate a button that was focused with Tab", () => {
    const button = { capturesKeys: false, isKeyboardFocus: true };
    expect(["Enter", " ", "Escape"].map((key) => remoteActionOf(key, button))).toEqual([
      null,
      null,
      "stay",
    ]);
  });
});
