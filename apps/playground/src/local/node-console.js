/**
 * Preloaded into each node under `pnpm dev`, to send its console output to the playground. This file
 * is JavaScript, because stripping types would slow down every start.
 */
import { Console } from "node:console";
import { Writable } from "node:stream";

/** The node applies the limit itself, because an endless loop would fill its own write buffer. */
const CHARACTERS_PER_SECOND_MAX = 20_000;
const DROPPED = `… (output beyond ${CHARACTERS_PER_SECOND_MAX} characters a second is dropped)\n`;

let remaining = 0;
let refillMs = 0;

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
        for (const target of targets) target.write(kept);
        remaining -= text.length;
      }
      done();
    },
  });
}

// Standard error is the node's log file.
globalThis.console = new Console(limited(process.stdout), limited(process.stdout, process.stderr));
