/**
 * Preloaded into each node under `pnpm dev`, to send its console output to the playground. This file
 * is JavaScript, because stripping types would slow down every start.
 */
import { Console } from "node:console";
import { writeSync } from "node:fs";
import { Writable } from "node:stream";

/** The limit keeps a flood from slowing down the playground and filling the log file. */
const CHARACTERS_PER_SECOND_MAX = 20_000;
const DROPPED = `… (output beyond ${CHARACTERS_PER_SECOND_MAX} characters a second is dropped)\n`;

let remaining = 0;
let refillMs = 0;

/** Waits while the pipe is full. `process.stdout` would buffer, and never flush in an endless loop. */
function writeAll(descriptor, text) {
  for (let rest = Buffer.from(text); rest.length > 0;) {
    try {
      rest = rest.subarray(writeSync(descriptor, rest));
    } catch (error) {
      if (error.code !== "EAGAIN") return;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    }
  }
}

function limited(...targets) {
  return new Writable({
    decodeStrings: false,
    write(text, _encoding, done) {
      if (performance.now() >= refillMs) {
        refillMs = performance.now() + 1000;
        remaining = CHARACTERS_PER_SECOND_MAX;
      }
      if (remaining >= 0) {
        const kept = text.length > remaining ? text.slice(0, remaining) + DROPPED : text;
        for (const target of targets) writeAll(target.fd, kept);
        remaining -= text.length;
      }
      done();
    },
  });
}

// Standard error is the node's log file.
globalThis.console = new Console(limited(process.stdout), limited(process.stdout, process.stderr));
