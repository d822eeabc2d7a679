/** Tests for the key mapping of presentation remotes. */
import { describe, expect, test } from "vitest";
import { turnOf } from "./remote.ts";

const NOWHERE = { isTaken: false, isChosen: false };
const REMOTES = [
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
  test("every key of a remote either navigates the lesson or is ignored", () => {
    expect(REMOTES.map((key) => turnOf(key, NOWHERE))).toEqual([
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
    const field = { isTaken: true, isChosen: true };
    expect(REMOTES.filter((key) => turnOf(key, field) !== null)).toEqual(["PageDown", "PageUp"]);
  });

  test("Enter and Space activate a button that was focused with Tab", () => {
    const button = { isTaken: false, isChosen: true };
    expect(["Enter", " ", "Escape"].map((key) => turnOf(key, button))).toEqual([
      null,
      null,
      "stay",
    ]);
  });
});
