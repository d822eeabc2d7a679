/** The `Source` for the output of a third-party Raft implementation. */
import { recordedCommands } from "../commands/types.ts";
import type { Source } from "../sources/source.ts";
import { Output, type Wish } from "./output.ts";
import { OutputPage } from "./page.tsx";
import { printedAt, type Printed } from "./printed.ts";

const ANY: Wish = { runId: null, atSeconds: null };

export function createOutputSource(printed: Printed, wish: Wish = ANY): Source {
  let output: Output | null = null;
  return {
    commands: recordedCommands,
    start(timeline) {
      const begun = new Output(printed, wish, timeline);
      output = begun;
      return () => begun.end();
    },
    linkAt(atSeconds) {
      const runId = output?.state.get().runId ?? null;
      if (runId === null || printed.addresses.length === 0) return null;
      const outputs = printed.addresses.map((address) => ["output", address]);
      return new URLSearchParams([...outputs, ["run", String(runId)], ["at", atSeconds]]);
    },
    Page: () => (output === null ? null : <OutputPage output={output} />),
  };
}

function numberIn(parameters: URLSearchParams, name: string): number | null {
  const text = parameters.get(name);
  return text === null || !Number.isFinite(Number(text)) ? null : Number(text);
}

/**
 * Creates the source from a URL that `raftarium see` opens, such as
 * `?output=ADDRESS&run=3&at=1.1433`.
 */
export function sourceAt(parameters: URLSearchParams): Source {
  return createOutputSource(
    printedAt(parameters.getAll("output").filter((address) => address !== "")),
    {
      runId: numberIn(parameters, "run"),
      atSeconds: numberIn(parameters, "at"),
    },
  );
}
