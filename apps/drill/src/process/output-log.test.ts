/** Tests how a command's output is split into lines and limited. */
import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { BURST_LINES, LINES_PER_SECOND, LINE_BYTES_MAX, OutputLog } from "./output-log.ts";

function createLog() {
  let timeUs = 0;
  const pipe = new Readable({ read() {} });
  const log = new OutputLog(() => timeUs);
  log.read(pipe, "stdout");
  return {
    write: (data: string | Buffer) => pipe.emit("data", Buffer.from(data)),
    close: () => pipe.emit("close"),
    advance: (seconds: number) => (timeUs += seconds * 1_000_000),
    texts: () => log.between(0).map(({ text }) => text),
  };
}

test("output lines are joined across chunks, and color codes and carriage returns are removed", () => {
  const { write, close, texts } = createLog();
  for (const byte of Buffer.from("\u001b[31mgrün\u001b[0m\r\n\nlast")) write(Buffer.of(byte));
  close();
  expect(texts()).toEqual(["grün", "", "last"]);
});

test("a long line is truncated, and the next line is intact", () => {
  const { write, texts } = createLog();
  for (let chunk = 0; chunk < 100; chunk += 1) write("x".repeat(65_536));
  write("\nnext\n");
  expect(texts()).toEqual([`${"x".repeat(LINE_BYTES_MAX)}…`, "next"]);
});

test("output above the rate limit is discarded, and the discarded bytes are counted", () => {
  const { write, advance, texts } = createLog();
  write("flood\n".repeat(BURST_LINES + 1_000));
  advance(1);
  write("again\n");
  expect(texts().slice(BURST_LINES)).toEqual([
    "[the drill discarded 6,000 bytes of output]",
    "again",
  ]);
  for (let step = 0; step < 1_000; step += 1) {
    advance(0.01);
    write("flood\n".repeat(1_000));
  }
  expect(texts().length).toBeLessThan(BURST_LINES + 12 * LINES_PER_SECOND);
});

test("a line whose start was discarded by the rate limit is discarded completely", () => {
  const { write, advance, texts } = createLog();
  write(`${"flood\n".repeat(BURST_LINES)}flo`);
  advance(1);
  write("od\nagain\n");
  expect(texts().slice(BURST_LINES)).toEqual(["[the drill discarded 6 bytes of output]", "again"]);
});

test("the last lines of a rate-limited burst appear once the program stops printing", async () => {
  const { write, texts } = createLog();
  write(`${"frame\n".repeat(BURST_LINES + 100)}caused by: timeout\n`);
  await expect.poll(() => texts().at(-1)).toBe("caused by: timeout");
  expect(texts()).toContain("[the drill discarded 546 bytes of output]");
});

test("the last lines of rate-limited output are kept, because they may explain an exit", () => {
  const { write, close, texts } = createLog();
  write("flood\n".repeat(100_000));
  write("panic: lease not found\nexit status 2");
  close();
  expect(texts().slice(-3)).toEqual(["flood", "panic: lease not found", "exit status 2"]);
  expect(texts().length).toBeLessThan(BURST_LINES + 20);
});
