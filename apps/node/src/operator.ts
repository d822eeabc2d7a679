/** Shows a restore's questions and warnings on standard error, whatever the log level is. */
import { createInterface } from "node:readline";
import type { Operator } from "@raftarium/server/commands/restore";
import { printLine } from "@raftarium/system";

export function createOperator(acceptsDataLoss = false): Operator {
  const ask = process.stdin.isTTY && process.stderr.isTTY ? confirm : null;
  return {
    confirm: acceptsDataLoss ? () => Promise.resolve(true) : ask,
    warn: (message) => printLine(process.stderr, `warning: ${message}`),
  };
}

function confirm(question: string): Promise<boolean> {
  const lines = createInterface({ input: process.stdin, output: process.stderr, terminal: false });
  return new Promise<boolean>((resolve) => {
    // Ctrl-D closes the interface without an answer.
    lines.once("close", () => resolve(false));
    lines.question(`${question} [y/N] `, (answer) => resolve(/^y(es)?$/i.test(answer.trim())));
  }).finally(() => lines.close());
}
