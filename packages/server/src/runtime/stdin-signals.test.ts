/** Tests the signals that a node on Windows receives on standard input. */
import { expect, test } from "vitest";
import { createSignalListener } from "./stdin-signals.ts";

test.each([
  [["SIGTERM\n"], "terminate run"],
  [["SIGSTOP\n", "SIGCONT\n"], "block run"],
  [["SIGSTOP\nSIGCONT\n"], "run"],
  [["SIGSTOP\n", "SIGCONT\nSIGTERM\n"], "block terminate run"],
  [["SIGTERM\nSIGSTOP\n", "SIGCONT\n"], "terminate block run"],
  [["SIGS", "TOP\n", "SIGC", "ONT\n"], "run block block run"],
  [["SIGSTOP\n", ""], "block run"],
])("the chunks %j make a node %s", (chunks, expected) => {
  const unread = [...chunks];
  const events: string[] = [];
  const read = (): string => {
    events.push("block");
    return unread.shift() ?? "";
  };
  const listener = createSignalListener(() => events.push("terminate"), read);
  while (unread.length > 0) {
    listener(unread.shift()!);
    events.push("run");
  }
  expect(events.join(" ")).toBe(expected);
});
