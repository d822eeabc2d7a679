/** Emulates the signals that Windows lacks. A playground writes their names to a node's standard input. */
import { readSync } from "node:fs";

/**
 * Returns a listener for standard input, which has one signal name on each line. After SIGSTOP, it
 * blocks until SIGCONT or the end of the input, so timers stop while sockets stay open.
 *
 * @param read blocks until there is more input, and returns "" at its end.
 */
export function createSignalListener(
  onTerminate: () => void,
  read: () => string = readStdin,
): (text: string) => void {
  let partialLine = "";
  return (received) => {
    let isPaused = false;
    for (let text = received; text !== ""; text = isPaused ? read() : "") {
      const names = (partialLine + text).split("\n");
      partialLine = names.pop()!;
      for (const name of names) {
        if (name === "SIGSTOP") isPaused = true;
        else if (name === "SIGCONT") isPaused = false;
        else if (name === "SIGTERM") onTerminate();
      }
    }
  };
}

function readStdin(): string {
  const buffer = Buffer.alloc(256);
  return buffer.toString("utf8", 0, readSync(process.stdin.fd, buffer));
}
