/** Tests how glossary terms are found in text. */
import { expect, test } from "vitest";
import { GLOSSARY, splitByGlossary } from "./glossary.ts";

const termsIn = (text: string) => splitByGlossary(text).flatMap(([, found]) => found?.term ?? []);

test("every term is found under its own name, and names a section of its source", () => {
  for (const { term, source } of GLOSSARY) {
    expect(termsIn(term)).toEqual([term]);
    expect(source).toMatch(/§\d/);
  }
});

test("terms are found in their inflected forms and only as whole words, and no text is lost", () => {
  const text = "Two learners sent pre-votes; prerevision got no Quorum.";
  expect(termsIn(text)).toEqual(["Learner", "PreVote", "Quorum"]);
  expect(
    splitByGlossary(text)
      .map(([part]) => part)
      .join(""),
  ).toBe(text);
});
