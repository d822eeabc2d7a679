/** Tests what the log stores of a job's failed attempt. */
import { expect, test } from "vitest";
import { fromUtf8 } from "../values/encoding.ts";
import {
  describeHandlerError,
  encodeFailedAttempt,
  isOutcomeDue,
  postponeJob,
} from "./attempts.ts";
import { toJobTime } from "./jobs.ts";

const COMMAND = '{"type":"mail","to":"ann"}';
const JOB = { key: "a", atMs: toJobTime(1), command: COMMAND, setMs: 1, failure: null };
const FAILURE = { error: "Error", delayMs: 1000 };
const POSTPONED = postponeJob(JOB, FAILURE, 2);

test("a failure counts once, and a success counts although another attempt has failed meanwhile", () => {
  expect([
    isOutcomeDue({ job: JOB, failure: FAILURE }, JOB),
    isOutcomeDue({ job: JOB, failure: FAILURE }, POSTPONED),
    isOutcomeDue({ job: JOB, failure: null }, POSTPONED),
  ]).toEqual([true, false, true]);
});

test("a handler's error is stored as its name and code, in at most 200 characters", () => {
  const describe = (code?: string) =>
    describeHandlerError(Object.assign(new TypeError("the password is wrong"), { code }));
  expect([describe(), describe("EAUTH")]).toEqual(["TypeError", "TypeError: EAUTH"]);
  expect(describe("x".repeat(1000))).toHaveLength(200);
});

test("a failed attempt is logged with only the type of its command", () => {
  const { bytes, result } = encodeFailedAttempt(POSTPONED);
  expect([fromUtf8(bytes), fromUtf8(result)]).toEqual([
    '{"type":"mail"}',
    '{"$error":{"attempt":1,"name":"FailedAttempt","message":"Error"}}',
  ]);
});
