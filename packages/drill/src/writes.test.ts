/** Tests the finding about a write that is sent again after its response was lost. */
import { expect, test } from "vitest";
import { ScriptedCluster, put } from "./testing/script.ts";

const JOB = [put("jobs/a")];
const LOST = { digest: "same", response: "lost" } as const;
const REPEAT = { digest: "same" };

test("a transaction that is applied twice is reported, with the client's next write as evidence", () => {
  const script = new ScriptedCluster();
  script.write(JOB, LOST);
  script.write(JOB, REPEAT);
  script.write([put("done")]);
  expect(script.findings()).toMatchObject([
    {
      kind: "write-repeated",
      summary: "a transaction (put jobs/a) was sent again and applied twice",
    },
  ]);
  expect(script.findings()[0]?.evidence.at(-1)).toBe("Its next write was put done at revision 13.");
});

test("a retried transaction that fails because its first attempt committed is reported", () => {
  const script = new ScriptedCluster();
  script.write(JOB, LOST);
  script.write([], { ...REPEAT, succeeded: false });
  expect(script.kindsAfter(2)).toEqual(["write-repeated"]);
});

test.each([
  ["a plain put", JOB, { method: "put" }],
  ["a write in a session", JOB, { inSession: true }],
  ["a registration", [put("services/a", "1f")], {}],
] as const)("%s may be repeated", (_title, changes, options) => {
  const script = new ScriptedCluster();
  script.write(changes, { ...LOST, ...options });
  script.write(changes, { ...REPEAT, ...options });
  expect(script.kindsAfter(2)).toEqual([]);
});

test("a request that the client sends routinely, or a different request, is not reported as repeated", () => {
  const script = new ScriptedCluster();
  script.write(JOB, REPEAT);
  script.write(JOB, LOST);
  script.write(JOB, REPEAT);
  script.write(JOB, { ...LOST, digest: "first" });
  script.write(JOB, { digest: "second" });
  expect(script.kindsAfter(2)).toEqual([]);
});
