/** Tests which uncaught errors count as network errors. */
import { connect as connectSession } from "node:http2";
import { readFile } from "node:fs/promises";
import { connect } from "node:net";
import { once } from "node:events";
import { expect, test } from "vitest";
import { isNetworkError } from "./fatal-errors.ts";

const errorOf = async (attempt: () => unknown): Promise<unknown> => {
  try {
    await attempt();
  } catch (error) {
    return error;
  }
  return expect.fail("expected an error");
};

test("isNetworkError accepts connection errors and rejects disk errors and bugs", async () => {
  const session = connectSession("http://127.0.0.1:1");
  session.on("error", () => undefined).destroy();
  const networkFailures = [
    () => session.setLocalWindowSize(1),
    () => once(connect(1, "127.0.0.1"), "connect"),
    () => {
      throw Object.assign(new Error("getaddrinfo"), { code: "EAI_AGAIN", syscall: "getaddrinfo" });
    },
    () => {
      throw Object.assign(new Error("accept EMFILE"), { code: "EMFILE", syscall: "accept" });
    },
  ];
  for (const attempt of networkFailures) expect(isNetworkError(await errorOf(attempt))).toBe(true);
  const others = [
    () => readFile("/no/such/file"),
    () => {
      throw Object.assign(new Error("write EIO"), { code: "EIO", syscall: "write" });
    },
    () => {
      throw new Error("nextIndex out of bounds");
    },
    () => Promise.reject("not an Error"),
  ];
  for (const attempt of others) expect(isNetworkError(await errorOf(attempt))).toBe(false);
});
