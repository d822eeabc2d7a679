/** Tests that suggestions and usage errors have no secret, and stay readable. */
import { expect, test } from "vitest";
import { maskSecrets, suggestCommand } from "./suggestion.ts";

test.each([
  ["--password s3.(", "--password PASSWORD"],
  ["--from-password=s3", "--from-password=PASSWORD"],
  ["--auth-jwt-token s3", "--auth-jwt-token TOKEN"],
  ["--user ann:s3:x", "--user ann:PASSWORD"],
  ["--endpoints https://ann:3,s@b:2", "--endpoints https://ann:PASSWORD@b:2"],
  ['propose {"to":"ann@b"}', 'propose {"to":"ann@b"}'],
  ["--playground=h:1/?token=s3&a=b", "--playground=h:1/?token=TOKEN&a=b"],
  ["--token-file s3 --user ann", "--token-file s3 --user ann"],
])("%s is shown as %s", (line, masked) => {
  const args = line.split(" ");
  expect(maskSecrets(`got '${line}'`, args)).toBe(`got '${masked}'`);
  expect(suggestCommand("tool", args).replaceAll("'", "")).toBe(`Run: tool ${masked}`);
});

test("a short password is masked neither within words nor as another argument of a suggestion", () => {
  const args = ["get", "e", "--password", "e"];
  expect(maskSecrets(`expected one key\n${suggestCommand("tool", args)}`, args)).toBe(
    "expected one key\nRun: tool get e --password PASSWORD",
  );
});
